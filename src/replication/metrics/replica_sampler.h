// Samples this node's replicas and their traffic for /metrics, each on its lane.
#pragma once
#include "replication/driver/assignment.h"
#include "replication/metrics/topic_metrics.h"

namespace moldau::metrics {

struct ReplicaParts {
  std::vector<FetchCounters>& fetch_counters;  // by lane
  int32_t min_insync_replicas;
  int64_t transaction_max_timeout_ms;
  Partitions* partitions = nullptr;  // null on a node that is only a controller, as the next two
  const DataDirectories* directories = nullptr;
  const Assignment* assignment = nullptr;
};

void add_replica_metrics(Registry& registry, const ReplicaParts& parts);  // once the node runs

}  // namespace moldau::metrics
