// Finds and performs the steps of a broker's decommissioning (drain_step.h), for the command and the console.
#pragma once
#include "operations/operate/broker_settings.h"
#include "operations/operate/drain_step.h"

namespace moldau::client {

// Surveys the cluster. A broker that is only slow to respond is no reason to fail, so then it tries again until the timeout.
Result<DrainStep> find_drain_step(Cluster& cluster, int32_t broker);

// `throttle` is in bytes per second; 0: none. Returns the moves that have started. The others were planned for a partition
// that has been deleted or has got another replication factor since, or for a broker that has been cordoned since.
Result<std::vector<Move>> start_drain_moves(Cluster& cluster, const std::vector<Move>& moves,
                                            int64_t throttle);
Status unregister_drained(Cluster& cluster, int32_t broker, bool is_voter, const Warn& warn);

}  // namespace moldau::client
