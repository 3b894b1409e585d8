#include "metadata/balance/planner.h"

#include "metadata/balance/count_balance.h"
#include "metadata/balance/load_balance.h"
#include "metadata/balance/required_moves.h"

namespace moldau {

std::expected<void, PlacementFailure> plan_placement(std::span<PlacedPartition> partitions,
                                                     const PlacementBrokers& brokers,
                                                     const PlacementGoal& goal) {
  using enum PlacementFailure::Cause;
  Layout layout(partitions, brokers, goal);
  if (const auto failed = make_required_moves(layout))
    return std::unexpected(PlacementFailure{*failed, kTooFewBrokers});
  const bool are_topics_held_back = even_replicas(layout);
  if (goal.reorders) even_leaders(layout, are_topics_held_back);
  if (goal.size || goal.traffic)
    if (const auto failed = balance_load(layout)) return std::unexpected(PlacementFailure{*failed, kNoRoom});
  if (goal.reorders) spread_failover(layout);
  return {};
}

}  // namespace moldau
