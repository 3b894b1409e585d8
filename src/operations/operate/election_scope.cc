#include "operations/operate/election_scope.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::client {

Status check_scope(const ElectionScope& scope) {
  if (scope.all != scope.topics.empty()) return invalid_request("give either topics or --all");
  if (!scope.partitions.empty() && scope.topics.size() != 1)
    return invalid_request("--partition needs exactly one topic");
  return {};
}

Result<std::vector<protocol::ElectLeadersRequest>> election_requests(const std::vector<TopicInfo>& topics,
                                                                     const ElectionScope& scope) {
  for (const std::string& name : scope.topics) {
    const auto topic = std::ranges::find(topics, name, &TopicInfo::name);
    if (topic == topics.end())
      return fail(ErrorCode::kUnknownTopicOrPartition, fmt::format("topic {} does not exist", name));
    for (const int32_t index : scope.partitions)
      if (!topic->partition(index))
        return fail(ErrorCode::kUnknownTopicOrPartition,
                    fmt::format("topic {} has no partition {}", name, index));
  }
  const auto selects = [](const auto& list, const auto& value) {
    return list.empty() || std::ranges::find(list, value) != list.end();
  };
  std::vector<protocol::ElectLeadersRequest> requests;
  size_t count = 0;
  for (const TopicInfo& topic : topics) {
    if (!selects(scope.topics, topic.name)) continue;
    for (const PartitionInfo& partition : topic.partitions) {
      if (!selects(scope.partitions, partition.index)) continue;
      if (count++ % kMaxElectionsPerRequest == 0) requests.emplace_back();
      auto& named = *requests.back().topic_partitions;
      if (named.empty() || named.back().topic != topic.name) named.push_back({topic.name, {}});
      named.back().partitions.push_back(partition.index);
    }
  }
  return requests;
}

}  // namespace moldau::client
