#include "operations/admin/group_figures.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "client/share_offsets.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::client {
namespace {

constexpr size_t kGroupsPerOffsetFetch = 50;
constexpr protocol::VersionRange kBatchedOffsetFetch{8, kOffsetFetchVersions.last};

}  // namespace

std::string type_of(const ListedGroup& group) {
  return group.type.empty() ? "classic" : absl::AsciiStrToLower(group.type);
}

// A group that is forbidden, or was deleted after it was listed, has no figures and gets no warning.
bool GroupFigures::accepts(int16_t code) {
  const auto error = static_cast<ErrorCode>(code);
  if (is_retriable(error))
    warn_(fmt::format("A coordinator reported {}, so some members and lags are missing.", error_name(error)));
  return error == ErrorCode::kNone;
}

// ---- members

int64_t GroupFigures::member_count(const auto& described) const {
  if (!options_.topic) return std::ssize(described.members);
  const Result<GroupInfo> group = read_group(described);
  if (!group) return 0;
  return std::ranges::count_if(group->members, [this](const GroupMember& member) {
    return member.assignment.contains(*options_.topic);
  });
}

void GroupFigures::take_members(const auto& replies) {
  for (const auto& [broker, reply] : replies)
    for (const auto& group : reply->groups)
      if (accepts(group.error_code)) members_[std::string(group.group_id)] = member_count(group);
}

void GroupFigures::count_members(std::span<const ListedGroup> groups) {
  std::map<BrokerId, protocol::DescribeGroupsRequest> classic;
  std::map<BrokerId, protocol::ConsumerGroupDescribeRequest> consumer;
  std::map<BrokerId, protocol::ShareGroupDescribeRequest> share;
  std::map<BrokerId, protocol::StreamsGroupDescribeRequest> streams;
  for (const ListedGroup& group : groups) {
    const std::string type = type_of(group);
    if (group.state == "Empty")
      members_[group.name] = 0;
    else if (type == "classic")
      classic[group.coordinator].groups.push_back(group.name);
    else if (type == "consumer")
      consumer[group.coordinator].group_ids.push_back(group.name);
    else if (type == "share")
      share[group.coordinator].group_ids.push_back(group.name);
    else if (type == "streams")
      streams[group.coordinator].group_ids.push_back(group.name);
  }
  take_members(brokers_.send(std::move(classic)));
  take_members(brokers_.send(std::move(consumer)));
  take_members(brokers_.send(std::move(share)));
  take_members(brokers_.send(std::move(streams)));
}

// ---- offsets

void GroupFigures::keep_offsets(const auto& group) {
  std::vector<PartitionLag> kept;
  for (const auto& topic : group.topics) {
    if (!counts(topic.name)) continue;
    auto& ends = ends_[std::string(topic.name)];
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0 || partition.committed_offset < 0) continue;
      ends.try_emplace(partition.partition_index);
      kept.push_back({{std::string(topic.name), partition.partition_index}, partition.committed_offset, {}});
    }
  }
  offsets_ += kept.size();
  if (!kept.empty()) awaiting_ends_.push_back(&(partitions_[std::string(group.group_id)] = std::move(kept)));
}

void GroupFigures::fetch_offsets(std::span<const ListedGroup> groups) {
  std::map<BrokerId, protocol::OffsetFetchRequest> requests;
  for (const ListedGroup& group : groups)
    if (type_of(group) != "share")
      requests[group.coordinator].groups.push_back({.group_id = group.name, .topics = std::nullopt});
  for (const auto& [broker, reply] : brokers_.send(std::move(requests), kBatchedOffsetFetch))
    for (const auto& group : reply->groups)
      if (accepts(group.error_code)) keep_offsets(group);
}

void GroupFigures::keep_share_lags(std::string_view group, const GroupOffsets& offsets) {
  if (!offsets.errors.empty()) warn_(kShareOffsetsMissing);
  for (const auto& [name, lag] : offsets.share_lags) {
    if (!counts(name.topic)) continue;
    const auto start = offsets.committed.find(name);
    partitions_[std::string(group)].push_back(
        {name, start == offsets.committed.end() ? std::nullopt : std::optional(start->second), lag});
  }
}

void GroupFigures::fetch_share_lags(std::span<const ListedGroup> groups) {
  std::map<BrokerId, protocol::DescribeShareGroupOffsetsRequest> requests;
  for (const ListedGroup& group : groups)
    if (type_of(group) == "share")
      requests[group.coordinator].groups.push_back({.group_id = group.name, .topics = std::nullopt});
  for (const auto& [broker, reply] : brokers_.send(std::move(requests)))
    for (const auto& group : reply->groups)
      if (accepts(group.error_code)) keep_share_lags(group.group_id, *read_share_offsets(group));
}

void GroupFigures::read(std::span<const ListedGroup> groups) {
  count_members(groups);
  for (auto rest = groups; !rest.empty();) {
    if (offsets_ > options_.max_offsets) {
      warn_(
          "These groups have too many committed offsets, so those of the last ones were not read. Search "
          "for fewer groups.");
      break;
    }
    const auto batch = rest.first(std::min(rest.size(), kGroupsPerOffsetFetch));
    rest = rest.subspan(batch.size());
    fetch_offsets(batch);
    fetch_share_lags(batch);
  }
  read_end_offsets(brokers_, ends_, warn_);
  for (std::vector<PartitionLag>* partitions : awaiting_ends_)
    for (PartitionLag& partition : *partitions)
      partition.lag = consumer_lag(partition.offset, ends_[partition.name.topic][partition.name.partition]);
}

void GroupFigures::read_ages(std::span<const ListedGroup> groups) {
  std::vector<PartitionLag*> all;
  for (const ListedGroup& group : groups)
    if (const auto found = partitions_.find(group.name); found != partitions_.end())
      for (PartitionLag& partition : found->second) all.push_back(&partition);
  client::read_ages(brokers_, all, warn_);
}

// ---- results

bool GroupFigures::consumes(const ListedGroup& group) const {
  return partitions_.contains(group.name) || members(group) > 0;
}

std::optional<int64_t> GroupFigures::members(const ListedGroup& group) const {
  const auto found = members_.find(group.name);
  return found == members_.end() ? std::nullopt : std::optional(found->second);
}

TotalLag GroupFigures::lag(const ListedGroup& group) const {
  const auto found = partitions_.find(group.name);
  return found == partitions_.end() ? TotalLag{} : total_lag(found->second);
}

void GroupFigures::sort(std::vector<ListedGroup>& groups, GroupOrder order) const {
  if (order == GroupOrder::kId) return;
  std::map<std::string, std::optional<int64_t>> keys;
  for (const ListedGroup& group : groups) {
    const TotalLag total = lag(group);
    keys[group.name] = order == GroupOrder::kLag ? total.lag : total.age_ms;
  }
  std::ranges::stable_sort(groups, std::greater(),
                           [&](const ListedGroup& group) { return keys[group.name]; });
}

}  // namespace moldau::client
