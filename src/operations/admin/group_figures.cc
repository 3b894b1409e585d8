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

GroupOffsets offsets_in(const protocol::OffsetFetchResponse::OffsetFetchResponseGroup& group) {
  GroupOffsets offsets;
  for (const auto& topic : group.topics)
    for (const auto& partition : topic.partitions)
      if (partition.error_code == 0 && partition.committed_offset >= 0)
        offsets.committed.emplace_hint(offsets.committed.end(),
                                       TopicPartitionName{std::string(topic.name), partition.partition_index},
                                       partition.committed_offset);
  return offsets;
}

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

void GroupFigures::take_members(const auto& replies) {
  for (const auto& [broker, reply] : replies) {
    for (const auto& described : reply->groups) {
      if (!accepts(described.error_code)) continue;
      const std::string id(described.group_id);
      std::vector<GroupMember>& members = infos_[id].members =
          read_group(described).value_or(GroupInfo()).members;
      members_[id] = std::ranges::count_if(members, [this](const GroupMember& member) {
        return !options_.topic || member.assignment.contains(*options_.topic);
      });
    }
  }
}

void GroupFigures::describe(std::span<const ListedGroup> groups) {
  std::map<BrokerId, protocol::DescribeGroupsRequest> classic;
  std::map<BrokerId, protocol::ConsumerGroupDescribeRequest> consumer;
  std::map<BrokerId, protocol::ShareGroupDescribeRequest> share;
  std::map<BrokerId, protocol::StreamsGroupDescribeRequest> streams;
  for (const ListedGroup& group : groups) {
    const std::string type = type_of(group);
    infos_[group.name] = {.name = group.name, .type = type, .subscribes = !group.protocol.empty()};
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

void GroupFigures::keep(std::string_view group, const GroupOffsets& offsets) {
  const auto info = infos_.find(group);
  if (info == infos_.end()) return;
  GroupLags lags(info->second, offsets);
  std::erase_if(lags.partitions,
                [this](const PartitionLag& partition) { return !counts(partition.name.topic); });
  std::erase_if(lags.whole_topics, [this](const std::string& topic) { return !counts(topic); });
  offsets_ += lags.partitions.size();
  if (!lags.partitions.empty()) lags_[info->first] = std::move(lags);
}

void GroupFigures::fetch_offsets(std::span<const ListedGroup> groups) {
  std::map<BrokerId, protocol::OffsetFetchRequest> requests;
  for (const ListedGroup& group : groups)
    if (type_of(group) != "share")
      requests[group.coordinator].groups.push_back({.group_id = group.name, .topics = std::nullopt});
  for (const auto& [broker, reply] : brokers_.send(std::move(requests), kBatchedOffsetFetch))
    for (const auto& group : reply->groups)
      if (accepts(group.error_code)) keep(group.group_id, offsets_in(group));
}

void GroupFigures::fetch_share_lags(std::span<const ListedGroup> groups) {
  std::map<BrokerId, protocol::DescribeShareGroupOffsetsRequest> requests;
  for (const ListedGroup& group : groups)
    if (type_of(group) == "share")
      requests[group.coordinator].groups.push_back({.group_id = group.name, .topics = std::nullopt});
  for (const auto& [broker, reply] : brokers_.send(std::move(requests)))
    for (const auto& group : reply->groups)
      if (accepts(group.error_code)) keep(group.group_id, *read_share_offsets(group));
}

void GroupFigures::read(std::span<const ListedGroup> groups) {
  describe(groups);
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
  std::vector<GroupLags*> all;
  all.reserve(lags_.size());
  for (auto& entry : lags_) all.push_back(&entry.second);
  read_lags(brokers_, all, warn_);
}

void GroupFigures::read_ages(std::span<const ListedGroup> groups) {
  std::vector<PartitionLag*> all;
  for (const ListedGroup& group : groups)
    if (const auto found = lags_.find(group.name); found != lags_.end())
      for (PartitionLag& partition : found->second.partitions) all.push_back(&partition);
  client::read_ages(brokers_, all, warn_);
}

// ---- results

bool GroupFigures::consumes(const ListedGroup& group) const {
  return lags_.contains(group.name) || members(group) > 0;
}

std::optional<int64_t> GroupFigures::members(const ListedGroup& group) const {
  const auto found = members_.find(group.name);
  return found == members_.end() ? std::nullopt : std::optional(found->second);
}

TotalLag GroupFigures::lag(const ListedGroup& group) const {
  const auto found = lags_.find(group.name);
  return found == lags_.end() ? TotalLag{} : total_lag(found->second.partitions);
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
