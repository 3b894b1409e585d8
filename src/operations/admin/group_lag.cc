#include "operations/admin/group_lag.h"

#include <algorithm>
#include <vector>

#include "client/topics.h"
#include "protocol/messages/list_offsets.h"

namespace moldau::client {
namespace {

constexpr protocol::VersionRange kVersionsWithAges{6, protocol::ListOffsetsRequest::kVersions.last};
constexpr const char* kAgesMissing =
    "The first unread records of some partitions could not be read, so their ages are missing.";

using Lagging = std::span<PartitionLag* const>;  // sorted by partition

void ask_for_age(protocol::ListOffsetsRequest& request, const PartitionLag& partition) {
  const auto& [topic, index] = partition.name;
  if (request.topics.empty() || request.topics.back().name != topic)
    request.topics.emplace_back().name = topic;
  auto& asked = request.topics.back().partitions;
  if (asked.empty() || asked.back().partition_index != index) asked.push_back({index, -1, kLatest});
  asked.back().unread_from.push_back(partition.offset.value_or(0));
}

// Returns false if the leader has reported an age as unknown.
bool take_ages(const TopicPartitionName& name, std::span<const int64_t> ages, Lagging lagging) {
  const auto asked = std::ranges::equal_range(
      lagging, name, {}, [](const PartitionLag* partition) -> const auto& { return partition->name; });
  if (asked.size() != ages.size()) return true;  // its release does not know ages
  for (size_t i = 0; i < ages.size(); ++i)
    if (ages[i] >= 0) asked.begin()[static_cast<ptrdiff_t>(i)]->age_ms = ages[i];
  return std::ranges::all_of(ages, [](int64_t age) { return age >= 0; });
}

// The requests point into `lagging`.
std::map<BrokerId, protocol::ListOffsetsRequest> age_requests(Cluster& cluster, Lagging lagging,
                                                              const std::vector<TopicInfo>& topics) {
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const PartitionLag* partition : lagging) {
    const PartitionInfo* info = find_partition(topics, partition->name.topic, partition->name.partition);
    if (info && info->has_leader()) ask_for_age(requests[info->leader], *partition);
  }
  for (auto& [leader, request] : requests) {
    request.replica_id = -1;
    // A leader that is late with some ages must still have the time to send the others.
    request.timeout_ms =
        static_cast<int32_t>(std::min<int64_t>(to_ms(cluster.short_timeout() * 3 / 4), INT32_MAX));
  }
  return requests;
}

}  // namespace

void read_end_offsets(BrokerRequests& brokers, EndOffsets& ends, const LagWarner& warn) {
  std::vector<OffsetQuery> queries;
  for (const auto& [topic, partitions] : ends)
    for (const auto& [index, end] : partitions) queries.push_back({topic, index, kLatest});
  const auto found = find_offsets_once(brokers.cluster(), queries, brokers.unresponsive());
  if (!found) return warn("The end offsets are missing: " + found.error().message);
  auto next = found->begin();
  for (auto& [topic, partitions] : ends) {
    for (auto& [index, end] : partitions) {
      if (next->error == ErrorCode::kLeaderNotAvailable)
        warn("Some partitions have no leader, so their lag is missing.");
      end = (next++)->known();
    }
  }
}

void read_ages(BrokerRequests& brokers, std::span<PartitionLag* const> partitions, const LagWarner& warn) {
  std::vector<PartitionLag*> lagging;
  for (PartitionLag* partition : partitions) {
    if (partition->lag == 0) partition->age_ms = 0;
    if (partition->lag > 0 && partition->offset) lagging.push_back(partition);
  }
  if (lagging.empty()) return;
  std::ranges::sort(
      lagging, {}, [](const PartitionLag* partition) -> const auto& { return partition->name; });
  std::vector<std::string> names;
  for (const PartitionLag* partition : lagging)
    if (names.empty() || names.back() != partition->name.topic) names.push_back(partition->name.topic);
  const auto topics = named_topics(brokers.cluster(), names);
  if (!topics) return warn(kAgesMissing);
  bool is_complete = true;
  for (const auto& [leader, reply] :
       brokers.send(age_requests(brokers.cluster(), lagging, *topics), kVersionsWithAges))
    for (const auto& topic : reply->topics)
      for (const auto& partition : topic.partitions)
        is_complete &= take_ages({std::string(topic.name), partition.partition_index},
                                 partition.unread_ages_ms, lagging);
  if (!is_complete) warn(kAgesMissing);
}

void read_ages(BrokerRequests& brokers, std::span<PartitionLag> partitions, const LagWarner& warn) {
  std::vector<PartitionLag*> pointers;
  pointers.reserve(partitions.size());
  for (PartitionLag& partition : partitions) pointers.push_back(&partition);
  read_ages(brokers, pointers, warn);
}

TotalLag total_lag(std::span<const PartitionLag> partitions) {
  TotalLag total;
  bool lacks_age = false;
  for (const PartitionLag& partition : partitions) {
    if (partition.lag) total.lag = total.lag.value_or(0) + *partition.lag;
    if (partition.lag > 0) ++total.lagging_partitions;
    lacks_age |= partition.offset && !partition.age_ms;
    if (partition.age_ms > total.age_ms.value_or(0)) total.oldest = &partition;
    total.age_ms = std::max(total.age_ms, partition.age_ms);
  }
  if (lacks_age && !total.oldest) total.age_ms.reset();
  return total;
}

}  // namespace moldau::client
