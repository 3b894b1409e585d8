#include "operations/admin/log_dir_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"

namespace moldau::client {
namespace {

using AlterLogDirs = protocol::AlterReplicaLogDirsRequest;

std::vector<Cluster::Ask<AlterLogDirs>> log_dir_requests(const std::map<ReplicaId, std::string>& paths) {
  std::vector<Cluster::Ask<AlterLogDirs>> asks;
  for (const auto& [replica, path] : paths) {
    const auto& [topic, partition, broker] = replica;
    auto ask = std::ranges::find(asks, BrokerId(broker), &Cluster::Ask<AlterLogDirs>::broker);
    if (ask == asks.end()) ask = asks.insert(ask, {BrokerId(broker), {}});
    auto& dirs = ask->request.dirs;
    auto dir = std::ranges::find_if(dirs, [&wanted = path](const auto& each) { return each.path == wanted; });
    if (dir == dirs.end()) dir = dirs.insert(dir, {path, {}});
    if (dir->topics.empty() || dir->topics.back().name != topic) dir->topics.push_back({topic, {}});
    dir->topics.back().partitions.push_back(partition);
  }
  return asks;
}

// The error of each replica in `paths`.
std::map<ReplicaId, ErrorCode> send_log_dir_requests(Cluster& cluster,
                                                     const std::map<ReplicaId, std::string>& paths) {
  const auto asks = log_dir_requests(paths);
  const auto replies = cluster.ask_each(std::span(asks));
  std::map<ReplicaId, ErrorCode> errors;
  for (const auto& [replica, path] : paths) errors[replica] = ErrorCode::kBrokerNotAvailable;
  for (size_t i = 0; i < asks.size(); ++i) {
    if (!replies[i]) continue;
    for (const auto& topic : replies[i]->message.results)
      for (const auto& partition : topic.partitions)
        if (const auto at =
                errors.find({std::string(topic.topic_name), partition.partition_index, asks[i].broker.value});
            at != errors.end())
          at->second = static_cast<ErrorCode>(partition.error_code);
  }
  return errors;
}

// For an error message. Empty if the broker does not respond.
std::string valid_log_dirs(Cluster& cluster, int32_t broker) {
  const protocol::DescribeLogDirsRequest request{.topics = std::nullopt};
  const auto reply = cluster.ask_broker(BrokerId(broker), request, cluster.short_timeout());
  std::string text;
  if (!reply) return text;
  for (const auto& dir : reply->message.results)
    text += fmt::format("{}{}", text.empty() ? "the path must be exactly one of " : ", ", dir.log_dir);
  return text;
}

}  // namespace

Result<std::map<ReplicaId, ReplicaLocation>> replica_locations(Cluster& cluster) {
  TRY(cluster.learn_brokers());
  std::vector<Cluster::Ask<protocol::DescribeLogDirsRequest>> asks;
  for (const auto& [id, broker] : cluster.brokers()) asks.push_back({id, {.topics = std::nullopt}});
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)),
                                        protocol::DescribeLogDirsRequest::kVersions, cluster.short_timeout());
  std::map<ReplicaId, ReplicaLocation> locations;
  for (size_t i = 0; i < asks.size(); ++i) {
    if (!replies[i]) continue;
    for (const auto& dir : replies[i]->message.results)
      for (const auto& topic : dir.topics)
        for (const auto& p : topic.partitions) {
          ReplicaLocation& at = locations[{std::string(topic.name), p.partition_index, asks[i].broker.value}];
          (p.is_future_key ? at.future_path : at.path) = dir.log_dir;
          (p.is_future_key ? at.future_bytes : at.bytes) = p.partition_size;
        }
  }
  return locations;
}

Result<std::vector<Error>> alter_log_dirs(Cluster& cluster, std::map<ReplicaId, std::string> paths) {
  std::vector<Error> refused;
  std::map<int32_t, std::string> valid_dirs;  // by broker
  if (!paths.empty()) TRY(cluster.learn_brokers());
  for (Retry retry(cluster); !paths.empty();) {
    const auto errors = send_log_dir_requests(cluster, paths);
    const auto is_pending = [](const auto& entry) { return entry.second == ErrorCode::kReplicaNotAvailable; };
    const bool again = std::ranges::any_of(errors, is_pending) &&
                       retry.again(ErrorCode::kReplicaNotAvailable, "the brokers to create the new replicas");
    for (const auto& entry : errors) {
      if (again && is_pending(entry)) continue;
      const std::string path = std::move(paths.extract(entry.first).mapped());
      const auto& [topic, partition, broker] = entry.first;
      if (entry.second == ErrorCode::kNone) continue;
      std::string_view advice;
      if (entry.second == ErrorCode::kLogDirNotFound) {
        if (!valid_dirs.contains(broker)) valid_dirs[broker] = valid_log_dirs(cluster, broker);
        advice = valid_dirs[broker];
      }
      refused.push_back(answer_error(fmt::format("{}-{}: {} on broker {}", topic, partition, path, broker),
                                     static_cast<int16_t>(entry.second), advice));
    }
  }
  return refused;
}

}  // namespace moldau::client
