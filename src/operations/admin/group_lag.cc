#include "operations/admin/group_lag.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <array>
#include <vector>

#include "client/topics.h"
#include "operations/admin/configs.h"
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
  asked.back().unread_from.push_back(std::max(partition.offset.value_or(0), partition.start.value_or(0)));
}

// Returns false if the leader has reported an age as unknown.
bool take_ages(const TopicPartitionName& name, std::span<const int64_t> ages, Lagging lagging) {
  const auto asked = std::ranges::equal_range(
      lagging, name, {}, [](const PartitionLag* partition) -> const auto& { return partition->name; });
  if (asked.size() != ages.size()) return true;  // its release does not know ages
  for (size_t i = 0; i < ages.size(); ++i)
    if (PartitionLag& partition = *asked.begin()[static_cast<ptrdiff_t>(i)]; ages[i] >= 0) {
      partition.age_ms = ages[i];
      if (ages[i] == 0) partition.lag = 0;
    }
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

void add_partitions_of_whole_topics(GroupLags& group, const std::vector<TopicInfo>& topics) {
  const auto known = std::ssize(group.partitions);
  for (const std::string& name : group.whole_topics) {
    const auto topic = std::ranges::lower_bound(topics, name, {}, &TopicInfo::name);
    if (topic == topics.end() || topic->name != name) continue;
    for (const PartitionInfo& partition : topic->partitions)
      if (TopicPartitionName id{name, partition.index}; !std::ranges::binary_search(
              group.partitions.begin(), group.partitions.begin() + known, id, {}, &PartitionLag::name))
        group.partitions.push_back({std::move(id), {}, {}});
  }
  std::ranges::inplace_merge(group.partitions, group.partitions.begin() + known, {}, &PartitionLag::name);
}

// Sets `bound` of each partition. Asks once for those that several groups read.
Status read_bound(BrokerRequests& brokers, std::span<PartitionLag* const> partitions,
                  const std::vector<TopicInfo>& topics, int64_t which,
                  std::optional<int64_t> PartitionLag::*bound) {
  absl::flat_hash_map<const PartitionInfo*, size_t> places;
  places.reserve(partitions.size());
  std::vector<std::pair<PartitionLag*, size_t>> asked;
  std::vector<OffsetQuery> queries;
  PartitionFinder finder(topics);
  for (PartitionLag* partition : partitions) {
    const auto& [topic, index] = partition->name;
    const PartitionInfo* info = finder.find(topic, index);
    if (!info) continue;
    const auto [place, is_new] = places.try_emplace(info, queries.size());
    if (is_new) queries.push_back({topic, index, which});
    asked.emplace_back(partition, place->second);
  }
  TRY_ASSIGN(const auto found,
             find_offsets_once(brokers.cluster(), queries, brokers.unresponsive(), &topics));
  for (const auto& [partition, place] : asked) partition->*bound = found[place].known();
  return {};
}

// The log's start matters only where a group is behind.
Status read_bounds(BrokerRequests& brokers, std::span<GroupLags* const> groups,
                   const std::vector<TopicInfo>& topics, const LagWarner& warn) {
  std::vector<PartitionLag*> partitions;
  for (GroupLags* group : groups)
    for (PartitionLag& partition : group->partitions) partitions.push_back(&partition);
  TRY(read_bound(brokers, partitions, topics, kLatest, &PartitionLag::end));
  const auto lacks_leader = [&](const PartitionLag* p) {
    const PartitionInfo* info = p->end ? nullptr : find_partition(topics, p->name.topic, p->name.partition);
    return info && !info->has_leader();
  };
  if (std::ranges::any_of(partitions, lacks_leader))
    warn("Some partitions have no leader, so their lag is missing.");
  std::erase_if(partitions, [](const PartitionLag* p) { return p->end <= p->offset.value_or(0); });
  return read_bound(brokers, partitions, topics, kEarliest, &PartitionLag::start);
}

// By group, for the share groups with a partition that has no start offset yet.
std::map<std::string, std::string> read_reset_strategies(Cluster& cluster,
                                                         std::span<GroupLags* const> groups) {
  std::vector<ConfigResource> resources;
  for (const GroupLags* group : groups)
    if (group->is_share &&
        !std::ranges::all_of(group->partitions, [](const PartitionLag& p) { return p.offset.has_value(); }))
      resources.push_back({ConfigKind::kGroup, group->group});
  const auto configs = describe_configs(cluster, resources,
                                        {.keys = std::vector<std::string_view>{"share.auto.offset.reset"}});
  std::map<std::string, std::string> strategies;
  for (size_t i = 0; configs && i < resources.size(); ++i)
    for (const ConfigEntry& entry : (*configs)[i].entries)
      strategies[resources[i].name] = entry.value.value_or("");
  return strategies;
}

// `strategy`: of a share group.
std::optional<int64_t> lag_of(const PartitionLag& p, bool is_share, std::string_view strategy) {
  if (p.is_unreadable || (is_share && !p.offset && strategy != "earliest" && strategy != "latest"))
    return std::nullopt;
  if (is_share && !p.offset && strategy == "latest") return 0;
  if (!p.end) return p.lag;
  if (p.offset > p.end) return std::nullopt;
  const int64_t unread = std::max<int64_t>(*p.end - std::max(p.offset.value_or(0), p.start.value_or(0)), 0);
  // Only the coordinator knows which records after a share group's start offset are finished.
  return is_share && p.offset ? std::min(p.lag, std::optional(unread)) : unread;
}

}  // namespace

std::string_view PartitionLag::odd_position() const {
  if (!offset) return is_unreadable ? "" : "none";
  if (missed() > 0) return "before_start";
  return end && offset > end ? "beyond_end" : "";
}

GroupLags::GroupLags(const GroupInfo& info, const GroupOffsets& offsets)
    : group(info.name), is_share(info.is_share()), whole_topics(topics_read_whole(info, offsets)) {
  for (const auto& [name, partition] : partitions_of_group(info, offsets)) {
    const auto reported = offsets.share_lags.find(name);
    partitions.push_back({.name = name,
                          .offset = partition.committed,
                          .lag = reported == offsets.share_lags.end() ? std::nullopt : reported->second,
                          .is_unreadable = offsets.errors.contains(name)});
  }
}

void read_lags(BrokerRequests& brokers, std::span<GroupLags* const> groups, const LagWarner& warn) {
  std::set<std::string> names;
  const std::string* last = nullptr;
  for (const GroupLags* group : groups) {
    for (const PartitionLag& partition : group->partitions) {
      if (const std::string& topic = partition.name.topic; !last || *last != topic)
        last = &*names.insert(topic).first;
      if (partition.is_unreadable) warn("Some share partitions are not available, so their lag is missing.");
    }
  }
  if (names.empty()) return;
  const auto topics = named_topics(brokers.cluster(), std::vector(names.begin(), names.end()));
  if (!topics) return warn("The end offsets are missing: " + topics.error().message);
  for (GroupLags* group : groups) add_partitions_of_whole_topics(*group, *topics);
  if (const Status read = read_bounds(brokers, groups, *topics, warn); !read)
    return warn("The end offsets are missing: " + read.error().message);
  auto strategies = read_reset_strategies(brokers.cluster(), groups);
  for (GroupLags* group : groups) {
    const std::string_view strategy = group->is_share ? strategies[group->group] : std::string_view();
    for (PartitionLag& partition : group->partitions)
      partition.lag = lag_of(partition, group->is_share, strategy);
  }
}

void read_ages(BrokerRequests& brokers, std::span<PartitionLag* const> partitions, const LagWarner& warn) {
  std::vector<PartitionLag*> lagging;
  for (PartitionLag* partition : partitions) {
    if (partition->lag == 0) partition->age_ms = 0;
    if (partition->lag > 0) lagging.push_back(partition);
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

std::vector<PartitionLag> read_group_lags(BrokerRequests& brokers, const GroupInfo& group,
                                          const GroupOffsets& offsets, const LagWarner& warn) {
  GroupLags lags(group, offsets);
  read_lags(brokers, std::array{&lags}, warn);
  std::vector<PartitionLag*> pointers;
  pointers.reserve(lags.partitions.size());
  for (PartitionLag& partition : lags.partitions) pointers.push_back(&partition);
  read_ages(brokers, pointers, warn);
  return std::move(lags.partitions);
}

TotalLag total_lag(std::span<const PartitionLag> partitions) {
  TotalLag total;
  bool lacks_age = false, lacks_lag = false;
  for (const PartitionLag& partition : partitions) {
    if (partition.lag) total.lag = total.lag.value_or(0) + *partition.lag;
    if (partition.lag > 0) ++total.lagging_partitions;
    lacks_lag |= !partition.lag;
    lacks_age |= !partition.age_ms;
    if (partition.age_ms > total.age_ms.value_or(0)) total.oldest = &partition;
    total.age_ms = std::max(total.age_ms, partition.age_ms);
  }
  if (lacks_lag && total.lag == 0) total.lag.reset();
  if (lacks_age && !total.oldest) total.age_ms.reset();
  return total;
}

}  // namespace moldau::client
