#include "api/admin/describe_log_dirs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "api/services.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"

namespace moldau::api {
namespace {

using LogDirPartition = std::pair<std::string, int32_t>;

bool is_cordoned(const BrokerRegistration* broker, const Uuid& directory) {
  return broker && broker->cordoned_log_dirs &&
         std::ranges::find(*broker->cordoned_log_dirs, directory) != broker->cordoned_log_dirs->end();
}

// `wanted` is null where all are.
void put(protocol::DescribeLogDirsResponse& response, const ports::LogDir& dir,
         const std::set<LogDirPartition>* wanted) {
  auto& result = response.results.emplace_back();
  result.log_dir = dir.path;
  result.error_code = static_cast<int16_t>(dir.error);
  result.total_bytes = dir.total_bytes;
  result.usable_bytes = dir.usable_bytes;
  for (const ports::LogDirPartition& p : dir.partitions) {
    if (wanted && !wanted->contains({p.topic, p.partition.value})) continue;
    if (result.topics.empty() || result.topics.back().name != p.topic)
      result.topics.emplace_back().name = p.topic;
    auto& partition = result.topics.back().partitions.emplace_back();
    partition.partition_index = p.partition.value;
    partition.partition_size = p.size;
    partition.offset_lag = p.offset_lag;
    partition.is_future_key = p.is_future;
  }
}

}  // namespace

void handle_describe_log_dirs(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeLogDirsRequest>();
  if (!request) return;
  std::optional<std::set<LogDirPartition>> wanted;
  if (request->topics) {
    wanted.emplace();
    for (const auto& topic : *request->topics)
      for (int32_t index : topic.partitions) wanted->emplace(topic.topic, index);
  }
  io::Lane& lane = call.lane();
  auto open = std::make_shared<Call>(std::move(call));
  services.broker->log_dirs.describe(
      lane, [&services, open, wanted = std::move(wanted)](std::vector<ports::LogDir> dirs) {
        protocol::DescribeLogDirsResponse response;
        const BrokerRegistration* self = services.image(open->lane()).broker(services.node.id);
        for (const ports::LogDir& dir : dirs) {
          put(response, dir, wanted ? &*wanted : nullptr);
          response.results.back().is_cordoned = is_cordoned(self, dir.directory_id);
        }
        open->reply(response);
      });
}

void handle_alter_replica_log_dirs(Services& services, Call call) {
  const auto request = call.decode<protocol::AlterReplicaLogDirsRequest>();
  if (!request) return;
  std::map<LogDirPartition, std::string_view> paths;  // a partition's last directory counts
  for (const auto& dir : request->dirs)
    for (const auto& topic : dir.topics)
      for (int32_t index : topic.partitions) paths[{std::string(topic.name), index}] = dir.path;
  std::vector<ports::ReplicaLogDir> replicas;
  for (const auto& [which, path] : paths)
    replicas.push_back({which.first, PartitionId(which.second), std::string(path)});
  io::Lane& lane = call.lane();
  auto open = std::make_shared<Call>(std::move(call));
  services.broker->log_dirs.alter(lane, replicas, [open, replicas](const std::vector<ErrorCode>& errors) {
    protocol::AlterReplicaLogDirsResponse response;
    for (size_t i = 0; i < replicas.size(); ++i) {
      if (response.results.empty() || response.results.back().topic_name != replicas[i].topic)
        response.results.emplace_back().topic_name = replicas[i].topic;
      auto& partition = response.results.back().partitions.emplace_back();
      partition.partition_index = replicas[i].partition.value;
      partition.error_code = static_cast<int16_t>(errors[i]);
    }
    open->reply(response);
  });
}

}  // namespace moldau::api
