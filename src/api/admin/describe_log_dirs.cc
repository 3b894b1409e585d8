#include "api/admin/describe_log_dirs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "api/services.h"
#include "io/fan_out.h"
#include "metadata/cordons.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"

namespace moldau::api {
namespace {

using LogDirPartition = std::pair<std::string, int32_t>;

bool is_cordoned_directory(const ClusterImage& image, BrokerId id, const Uuid& directory) {
  const BrokerRegistration* broker = image.broker(id);
  if (broker && is_cordoned(image, *broker)) return true;
  return broker && broker->cordoned_log_dirs &&
         std::ranges::find(*broker->cordoned_log_dirs, directory) != broker->cordoned_log_dirs->end();
}

using ConsumedBytes = std::vector<metrics::FetchCounters::PartitionBytes>;  // by lane; empty: not requested

int64_t consumed_bytes_of(const ClusterImage& image, const ConsumedBytes& lanes,
                          const ports::LogDirPartition& p) {
  const TopicImage* topic = image.topic(p.topic);
  if (!topic) return 0;
  uint64_t bytes = 0;
  for (const auto& lane : lanes)
    if (const auto at = lane.find(TopicPartition{topic->id, p.partition}); at != lane.end())
      bytes += at->second;
  return static_cast<int64_t>(bytes);
}

// `wanted` is null where all are.
void put(protocol::DescribeLogDirsResponse& response, const ports::LogDir& dir,
         const std::set<LogDirPartition>* wanted, const ClusterImage& image, const ConsumedBytes& consumed) {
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
    if (p.is_future) continue;
    partition.trimmed_bytes = p.trimmed_bytes;
    if (consumed.empty()) continue;
    partition.produced_bytes = p.produced_bytes;
    partition.consumed_bytes = consumed_bytes_of(image, consumed, p);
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
  ports::PlannedTrims trims;
  for (const auto& trim : request->trims)
    trims[{std::string(trim.topic), PartitionId(trim.partition)}] = Offset(trim.before);
  const bool with_traffic = request->report_traffic;
  io::Lane& lane = call.lane();
  auto open = std::make_shared<Call>(std::move(call));
  auto reply = [&services, open, wanted = std::move(wanted)](const std::vector<ports::LogDir>& dirs,
                                                             const ConsumedBytes& consumed) {
    protocol::DescribeLogDirsResponse response;
    const ClusterImage& image = services.image(open->lane());
    for (const ports::LogDir& dir : dirs) {
      put(response, dir, wanted ? &*wanted : nullptr, image, consumed);
      response.results.back().is_cordoned = is_cordoned_directory(image, services.node.id, dir.directory_id);
    }
    open->reply(response);
  };
  services.broker->log_dirs.describe(
      lane, std::move(trims),
      [&services, &lane, with_traffic, reply = std::move(reply)](std::vector<ports::LogDir> dirs) {
        const bool is_stalled =
            std::ranges::count(dirs, ErrorCode::kRequestTimedOut, &ports::LogDir::error) > 0;
        if (!with_traffic || is_stalled) return reply(dirs, {});
        io::gather<ConsumedBytes::value_type>(
            lane, services.runtime.lanes(),
            [&services](size_t i, const auto& give) {
              give(services.fetch_counters[i].bytes_by_partition());
            },
            std::bind_front(reply, std::move(dirs)));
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
