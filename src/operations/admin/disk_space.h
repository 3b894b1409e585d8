// The size and the free space of the brokers' log directories, from DescribeLogDirs.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/cluster.h"

namespace moldau::client {

struct LogDirSpace {
  std::string path;
  bool online = true;
  std::optional<int64_t> total_bytes, free_bytes;
  bool cordoned = false;
  int64_t replicas = 0, log_bytes = 0;  // only from describe_disks()
};

// Of the brokers that `cluster` has learnt. Leaves out those that refuse, or do not respond within `limit`.
std::map<BrokerId, std::vector<LogDirSpace>> describe_disk_space(Cluster& cluster, Duration limit);
// Of one broker. BROKER_NOT_AVAILABLE: it did not respond.
Result<std::vector<LogDirSpace>> describe_disks(Cluster& cluster, BrokerId broker, Duration limit);
// The brokers whose working directories all are.
std::set<int32_t> cordoned_brokers(const std::map<BrokerId, std::vector<LogDirSpace>>& disks);
inline std::set<int32_t> cordoned_brokers(Cluster& cluster) {
  return cordoned_brokers(describe_disk_space(cluster, cluster.short_timeout()));
}

}  // namespace moldau::client
