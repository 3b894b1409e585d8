// What the replicas' reports do to a partition: a conflict deposes its leader, and log ends elect the next one
// (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   consent to lose  a replica enters `may_truncate` only by an unclean election that was requested or configured
//   conflicts end    a replica deposes no leader again after the logs were compared, unless another leader is elected
#pragma once
#include "controller/partition/partition_changes.h"

namespace moldau {

// For a partition without a leader. An election that was not requested takes its consent from the topic's configuration.
// True if the partition now has a leader.
bool elect_from_logs(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                     PartitionId index, bool requested, Instant now);

// For a partition with a leader: takes the leadership away if a conflict was reported.
void depose_on_conflict(const ControllerView& view, PartitionChanges& changes, const TopicImage& topic,
                        PartitionId index);

// For a partition with a leader: its log stands, and the replicas in conflict may truncate theirs.
void overrule_conflicts(PartitionChanges& changes, const TopicImage& topic, PartitionId index);

}  // namespace moldau
