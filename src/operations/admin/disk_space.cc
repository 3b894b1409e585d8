#include "operations/admin/disk_space.h"

#include <utility>

#include "protocol/messages/describe_log_dirs.h"

namespace moldau::client {

std::map<BrokerId, std::vector<LogDirSpace>> describe_disk_space(Cluster& cluster, Duration limit) {
  using Request = protocol::DescribeLogDirsRequest;
  Request request;
  request.topics.emplace();  // no partitions
  std::vector<Cluster::Ask<Request>> asks;
  asks.reserve(cluster.brokers().size());
  for (const auto& entry : cluster.brokers()) asks.push_back({entry.first, request});
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)), Request::kVersions, limit);
  const auto known = [](int64_t bytes) { return bytes < 0 ? std::nullopt : std::optional(bytes); };
  std::map<BrokerId, std::vector<LogDirSpace>> out;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i]) continue;
    for (const auto& dir : replies[i]->message.results)
      out[asks[i].broker].push_back(
          {std::string(dir.log_dir), dir.error_code == 0, known(dir.total_bytes), known(dir.usable_bytes)});
  }
  return out;
}

}  // namespace moldau::client
