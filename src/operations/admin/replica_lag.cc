#include "operations/admin/replica_lag.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "protocol/messages/list_offsets.h"

namespace moldau::client {
namespace {

constexpr int32_t kDebuggingReplicaId = -2;

using LogEndRequest = Cluster::Ask<protocol::ListOffsetsRequest>;
using LogEnds =
    std::map<std::tuple<std::string, int32_t, BrokerId>, FoundOffset>;  // by topic, partition and replica

Duration log_end_timeout(const Cluster& cluster) {
  return std::min(cluster.timeout(), std::max<Duration>(std::chrono::seconds(1), cluster.timeout() / 15));
}

std::vector<LogEndRequest> log_end_requests(std::span<const TopicInfo* const> topics) {
  std::map<BrokerId, protocol::ListOffsetsRequest> by_broker;
  for (const TopicInfo* topic : topics) {
    for (const PartitionInfo& partition : topic->partitions) {
      for (const int32_t replica : partition.replicas) {
        if (replica < 0) continue;  // a placeholder
        auto& named = by_broker[BrokerId(replica)].topics;
        if (named.empty() || named.back().name != topic->name) named.emplace_back().name = topic->name;
        named.back().partitions.push_back({partition.index, -1, kLatest});
      }
    }
  }
  std::vector<LogEndRequest> requests;
  for (auto& [broker, request] : by_broker) {
    request.replica_id = kDebuggingReplicaId;
    requests.push_back({broker, std::move(request)});
  }
  return requests;
}

void add_lagging(const std::string& topic, const PartitionInfo& partition, const LogEnds& ends,
                 std::vector<LaggingReplica>& lagging) {
  const auto end_of = [&](int32_t replica) {
    const auto at = ends.find({topic, partition.index, BrokerId(replica)});
    return at == ends.end() ? FoundOffset{.error = ErrorCode::kBrokerNotAvailable} : at->second;
  };
  int64_t longest = 0;
  for (const int32_t replica : partition.replicas)
    longest = std::max(longest, end_of(replica).known().value_or(0));
  const std::optional<int64_t> leader_end = end_of(partition.leader.value).known();
  const int64_t reference = leader_end.value_or(longest);
  for (const int32_t replica : partition.replicas) {
    if (replica < 0) continue;
    const FoundOffset end = end_of(replica);
    if (end.error != ErrorCode::kNone)
      lagging.push_back({partition.index, BrokerId(replica), end.error});
    else if (end.offset >= 0 && (end.offset < reference || !leader_end))
      lagging.push_back({partition.index, BrokerId(replica), end.error, end.offset, reference - end.offset});
  }
}

}  // namespace

ReplicaLags find_replica_lags(Cluster& cluster, std::span<const TopicInfo* const> topics) {
  ReplicaLags lags;
  if (topics.empty()) return lags;
  const std::vector<LogEndRequest> requests = log_end_requests(topics);
  const auto replies = cluster.ask_each(std::span(requests), protocol::ListOffsetsRequest::kVersions,
                                        log_end_timeout(cluster));
  LogEnds ends;
  for (size_t i = 0; i < replies.size(); ++i) {
    const auto& reply = replies[i];
    if (!reply) {
      lags.unresponsive.insert(requests[i].broker);
      continue;
    }
    for (const auto& topic : reply->message.topics)
      for (const auto& partition : topic.partitions)
        ends[{std::string(topic.name), partition.partition_index, requests[i].broker}] = {
            static_cast<ErrorCode>(partition.error_code), partition.offset};
  }
  for (const TopicInfo* topic : topics) {
    std::vector<LaggingReplica>& lagging = lags.by_topic.emplace_back();
    for (const PartitionInfo& partition : topic->partitions)
      add_lagging(topic->name, partition, ends, lagging);
  }
  return lags;
}

}  // namespace moldau::client
