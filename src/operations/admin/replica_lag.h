// How far the replicas of partitions lag, from each replica's own log end (ListOffsets with the debugging replica id).
#pragma once
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "client/topics.h"

namespace moldau::client {

// A replica that lags, or whose log end is unknown. If the leader's log end is unknown, every replica.
struct LaggingReplica {
  int32_t partition = 0;
  BrokerId broker;
  ErrorCode error =
      ErrorCode::kNone;  // BROKER_NOT_AVAILABLE: the broker is fenced, or did not respond in time
  std::optional<int64_t> log_end = std::nullopt;
  // Records behind the leader, or behind the longest log if the leader's is unknown.
  std::optional<int64_t> lag = std::nullopt;
};

struct ReplicaLags {
  std::vector<std::vector<LaggingReplica>>
      by_topic;  // in the order of the topics, then of partitions and replicas
  std::set<BrokerId> unresponsive;
};

// Sends one request to each broker, all at once. A lagging broker is often stalled, so this waits for only a small part of
// the cluster's timeout: 1 s by default.
ReplicaLags find_replica_lags(Cluster& cluster, std::span<const TopicInfo* const> topics);

}  // namespace moldau::client
