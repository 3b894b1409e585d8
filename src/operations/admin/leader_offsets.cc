#include "operations/admin/leader_offsets.h"

#include <unordered_map>

#include "protocol/messages/list_offsets.h"

namespace moldau::client {

std::vector<FoundOffset> leader_offsets(Cluster& cluster, const LeaderQuery& query,
                                        std::span<const PartitionInfo* const> partitions,
                                        std::set<BrokerId>& unresponsive) {
  using OffsetsRequest = Cluster::Ask<protocol::ListOffsetsRequest>;
  std::vector<FoundOffset> found(partitions.size(), {.error = ErrorCode::kBrokerNotAvailable});
  std::map<BrokerId, std::vector<protocol::ListOffsetsRequest::ListOffsetsPartition>> by_leader;
  std::unordered_map<int32_t, size_t> places;
  for (size_t i = 0; i < partitions.size(); ++i) {
    const PartitionInfo& partition = *partitions[i];
    if (!partition.has_leader()) {
      found[i].error = ErrorCode::kLeaderNotAvailable;
    } else if (!unresponsive.contains(partition.leader)) {
      by_leader[partition.leader].push_back({partition.index, -1, query.timestamp});
      places.emplace(partition.index, i);
    }
  }
  if (by_leader.empty()) return found;
  std::vector<OffsetsRequest> requests;
  for (auto& [leader, led] : by_leader) {
    OffsetsRequest& next = requests.emplace_back();
    next.broker = leader;
    next.request.replica_id = -1;
    next.request.isolation_level = query.read_committed ? 1 : 0;
    next.request.timeout_ms = static_cast<int32_t>(to_ms(query.wait));
    next.request.topics.push_back({query.topic, std::move(led)});
  }
  const auto replies = cluster.ask_each(std::span<const OffsetsRequest>(requests),
                                        protocol::ListOffsetsRequest::kVersions, query.wait);
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i]) {
      unresponsive.insert(requests[i].broker);
      continue;
    }
    for (const auto& topic : replies[i]->message.topics)
      for (const auto& partition : topic.partitions)
        if (const auto place = places.find(partition.partition_index); place != places.end())
          found[place->second] = {static_cast<ErrorCode>(partition.error_code), partition.offset,
                                  partition.timestamp, partition.leader_epoch};
  }
  return found;
}

}  // namespace moldau::client
