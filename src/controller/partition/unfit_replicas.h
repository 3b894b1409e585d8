// Replicas on a full disk or on a degraded or demoted broker, and whether their partition can do without them. Pure.
//
// Invariants
//   OnlyForTheHealthier  a replica gives way only to in-sync replicas with clearly less trouble, and leaves the ISR only if those are
//                        enough for acks=all and for a clean election
#pragma once
#include "controller/state/controller_view.h"

namespace moldau {

// Another in-sync replica would be a better leader.
bool is_unfit(const ControllerView& view, const TopicImage& topic, PartitionId index,
              const PartitionRegistration& partition, BrokerId replica);

// It leaves the ISR, and may not join it.
bool is_left_out(const ControllerView& view, const TopicImage& topic, PartitionId index,
                 const PartitionRegistration& partition, BrokerId replica);

// A clean election with slack does not take it, even if it has the longest log.
bool is_passed_over(const ControllerView& view, const TopicPartition& which,
                    const PartitionRegistration& partition, BrokerId replica);

}  // namespace moldau
