// Moves of replicas between the log directories of a broker (KIP-113).
#pragma once
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "client/cluster.h"

namespace moldau::client {

using ReplicaId = std::tuple<std::string, int32_t, int32_t>;  // topic, partition, broker

struct ReplicaLocation {
  std::string path;
  int64_t bytes = 0;
  std::string future_path;  // empty: the replica is not moving
  int64_t future_bytes = 0;
};
// Of all brokers that respond.
Result<std::map<ReplicaId, ReplicaLocation>> replica_locations(Cluster& cluster);

// Starts a move to each path; a replica's current path cancels its move. Waits for replicas that a reassignment is about to
// create. Returns an error for each replica that was refused.
Result<std::vector<Error>> alter_log_dirs(Cluster& cluster, std::map<ReplicaId, std::string> paths);

}  // namespace moldau::client
