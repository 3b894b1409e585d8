// Finds and performs the steps of a broker's decommissioning (drain_step.h), for the command and the console.
#pragma once
#include "client/operate/drain_step.h"
#include "client/operate/healing_exclusion.h"

namespace moldau::client {

// A reassignment that completes during a survey can show its old and new replicas together. A plan made from that would
// raise the replication factor, or fail for lack of brokers. So two surveys in a row must agree on new moves and on errors.
Result<DrainStep> settled_drain_step(int32_t broker,
                                     const std::function<Result<health::ClusterState>()>& survey);

// `throttle` is in bytes per second; 0: none.
Status start_drain_moves(Cluster& cluster, const std::vector<Move>& moves, int64_t throttle);
Status unregister_drained(Cluster& cluster, int32_t broker, const Warn& warn);

}  // namespace moldau::client
