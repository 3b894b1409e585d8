// The size and the free space of the brokers' log directories, from DescribeLogDirs.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/cluster.h"

namespace moldau::client {

struct LogDirSpace {
  std::string path;
  bool online = true;
  std::optional<int64_t> total_bytes, free_bytes;
};

// Of the brokers that `cluster` has learnt. Leaves out those that refuse, or do not respond within `limit`.
std::map<BrokerId, std::vector<LogDirSpace>> describe_disk_space(Cluster& cluster, Duration limit);

}  // namespace moldau::client
