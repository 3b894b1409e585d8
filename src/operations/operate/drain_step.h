// The next step of a broker's decommissioning. It depends only on the cluster's state, so an interrupted run needs no
// memory. Pure.
#pragma once
#include <vector>

#include "admin/health/cluster_state.h"
#include "client/cluster.h"
#include "operations/admin/reassign_plan.h"
#include "operations/admin/reassignments.h"

namespace moldau::client {

struct DrainStep {
  enum class Kind : uint8_t {
    kStartMoves,
    kAwaitMoves,
    kAwaitStop,  // the broker is empty; if it were unregistered while it runs, it would register again
    kUnregister,
    kFinished,
  };
  Kind kind = Kind::kFinished;
  std::vector<Move> moves;                     // to start
  std::vector<Reassignment> running;           // those that take a replica from the broker
  std::optional<int32_t> stopped_destination;  // one of those waits for this broker
  bool is_voter = false;
  bool is_up = false;  // only then can it be cordoned, or get new replicas
};

// Replicas go only to brokers that are up and not cordoned.
// INVALID_REPLICATION_FACTOR: there are too few of them.
// LEADER_NOT_AVAILABLE: a partition has no leader, and an unclean election could replace its data with an empty log.
Result<DrainStep> next_drain_step(const health::ClusterState& state, int32_t broker,
                                  const std::set<int32_t>& cordoned = {});

}  // namespace moldau::client
