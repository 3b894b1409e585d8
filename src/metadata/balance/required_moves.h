// The planner's first stage: the changes that a plan must make, whatever they cost. Pure.
#pragma once
#include <optional>

#include "metadata/balance/layout.h"

namespace moldau {

// Gives each partition its factor, replaces the replicas of brokers that leave, and for the goal `counts` adds racks.
// Returns the index of a partition for which there are too few brokers.
std::optional<size_t> make_required_moves(Layout& layout);

}  // namespace moldau
