// The planner's stage for the goals `size` and `traffic`: evens out bytes on disk and traffic over brokers, and copies few
// bytes for it. Pure.
//
// Invariants
//   RoomHolds     the copies that a broker receives fit into its room, even if none of its own replicas has left yet
//   LeadersFirst  traffic moves by reordering replicas before it moves by copying them
//   TopicsFirst   a step makes a topic's replicas or leaders less even only when no other step is left
//   Settles       each step lowers the variance of the loads, and none is made while all brokers are within the tolerance,
//                 or differ by a negligible amount
#pragma once
#include <optional>

#include "metadata/balance/layout.h"

namespace moldau {

// Returns the index of a partition that needs a new replica for which no broker has room.
std::optional<size_t> balance_load(Layout& layout);

}  // namespace moldau
