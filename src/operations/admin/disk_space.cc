#include "operations/admin/disk_space.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cluster_metadata.h"
#include "protocol/messages/describe_log_dirs.h"

namespace moldau::client {
namespace {

std::vector<LogDirSpace> read_disks(const protocol::DescribeLogDirsResponse& response) {
  const auto known = [](int64_t bytes) { return bytes < 0 ? std::nullopt : std::optional(bytes); };
  std::vector<LogDirSpace> disks;
  for (const auto& dir : response.results) {
    LogDirSpace disk{std::string(dir.log_dir), dir.error_code == 0, known(dir.total_bytes),
                     known(dir.usable_bytes), dir.is_cordoned};
    for (const auto& topic : dir.topics) {
      for (const auto& partition : topic.partitions) {
        if (!partition.is_future_key && topic.name != kClusterMetadataTopic) ++disk.replicas;
        disk.log_bytes += partition.partition_size;
      }
    }
    disks.push_back(std::move(disk));
  }
  return disks;
}

}  // namespace

std::map<BrokerId, std::vector<LogDirSpace>> describe_disk_space(Cluster& cluster, Duration limit) {
  using Request = protocol::DescribeLogDirsRequest;
  Request request;
  request.topics.emplace();  // no partitions
  std::vector<Cluster::Ask<Request>> asks;
  asks.reserve(cluster.brokers().size());
  for (const auto& entry : cluster.brokers()) asks.push_back({entry.first, request});
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)), Request::kVersions, limit);
  std::map<BrokerId, std::vector<LogDirSpace>> out;
  for (size_t i = 0; i < replies.size(); ++i)
    if (replies[i] && !replies[i]->message.results.empty())
      out[asks[i].broker] = read_disks(replies[i]->message);
  return out;
}

Result<std::vector<LogDirSpace>> describe_disks(Cluster& cluster, BrokerId broker, Duration limit) {
  const auto reply =
      cluster.ask_broker(broker, protocol::DescribeLogDirsRequest{.topics = std::nullopt}, limit);
  if (!reply)
    return fail(ErrorCode::kBrokerNotAvailable, fmt::format("Broker {} did not respond.", broker.value));
  if (reply->message.error_code != 0)
    return std::unexpected(answer_error("Could not list the disks", reply->message.error_code));
  return read_disks(reply->message);
}

std::set<int32_t> cordoned_brokers(const std::map<BrokerId, std::vector<LogDirSpace>>& disks) {
  std::set<int32_t> cordoned;
  for (const auto& [id, dirs] : disks)
    if (std::ranges::any_of(dirs, &LogDirSpace::cordoned) &&
        std::ranges::all_of(dirs, [](const LogDirSpace& dir) { return dir.cordoned || !dir.online; }))
      cordoned.insert(id.value);
  return cordoned;
}

}  // namespace moldau::client
