#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "client/share_offsets.h"
#include "console/api/group_reader.h"
#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/partition_changes.h"
#include "console/api/topic_lookup.h"
#include "metadata/topic_names.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::console {
namespace {

constexpr size_t kGroupsPerOffsetFetch = 50;
constexpr size_t kMaxOffsetsPerPage = 200'000;   // no further groups are fetched after this many
constexpr size_t kMaxAssignmentBytes = 8 << 20;  // of one group's rows of assigned partitions
constexpr size_t kAssignmentRowBytes = 100;      // without the topic's name
constexpr protocol::VersionRange kBatchedOffsetFetch{8, client::kOffsetFetchVersions.last};
constexpr const char* kShareOffsetsMissing =
    "Some share partitions are not available, so their lag is missing.";

void add_known_lag(std::optional<int64_t>& sum, std::optional<int64_t> lag) {
  if (lag) sum = sum.value_or(0) + *lag;
}

// The members and the lag of some groups, with a few requests to each coordinator. With a topic, only that topic counts.
class GroupFigures {
 public:
  GroupFigures(BrokerRequests& brokers, std::optional<std::string> topic, Warnings& warnings)
      : brokers_(brokers), topic_(std::move(topic)), warnings_(warnings) {}

  void read(std::span<const client::ListedGroup> groups) {
    count_members(groups);
    sum_lags(groups);
  }

  // Whether the group has an offset in the topic, or a member that is assigned to it.
  bool consumes(const client::ListedGroup& group) {
    return lags_.contains(group.name) || members_[group.name] > 0;
  }
  std::optional<int64_t> lag(const client::ListedGroup& group) const {
    const auto found = lags_.find(group.name);
    return found == lags_.end() ? std::nullopt : found->second;
  }

  json::Object row(const client::ListedGroup& group) {
    return {{"id", group.name},
            {"type", type_of(group)},
            {"state", group.state},
            {"coordinator", group.coordinator.value},
            {"members", json::or_null(members_[group.name])},
            {"lag", json::or_null(lag(group))}};
  }

 private:
  struct Committed {
    int64_t offset = 0;
    const std::optional<int64_t>* end = nullptr;  // in ends_
  };

  // Older brokers list no type. Apache Kafka's brokers write it with a capital letter.
  static std::string type_of(const client::ListedGroup& group) {
    return group.type.empty() ? "classic" : absl::AsciiStrToLower(group.type);
  }

  bool counts(std::string_view topic) const { return !topic_ || topic == *topic_; }

  void count_members(std::span<const client::ListedGroup> groups) {
    std::map<BrokerId, protocol::DescribeGroupsRequest> classic;
    std::map<BrokerId, protocol::ConsumerGroupDescribeRequest> consumer;
    std::map<BrokerId, protocol::ShareGroupDescribeRequest> share;
    std::map<BrokerId, protocol::StreamsGroupDescribeRequest> streams;
    for (const client::ListedGroup& group : groups) {
      if (group.state == "Empty")
        members_[group.name] = 0;
      else if (type_of(group) == "classic")
        classic[group.coordinator].groups.push_back(group.name);
      else if (type_of(group) == "consumer")
        consumer[group.coordinator].group_ids.push_back(group.name);
      else if (type_of(group) == "share")
        share[group.coordinator].group_ids.push_back(group.name);
      else if (type_of(group) == "streams")
        streams[group.coordinator].group_ids.push_back(group.name);
    }
    take_members(brokers_.send(std::move(classic)));
    take_members(brokers_.send(std::move(consumer)));
    take_members(brokers_.send(std::move(share)));
    take_members(brokers_.send(std::move(streams)));
  }

  void take_members(const auto& replies) {
    for (const auto& [broker, reply] : replies)
      for (const auto& group : reply->groups)
        if (accepts(group.error_code)) members_[std::string(group.group_id)] = member_count(group);
  }

  int64_t member_count(const auto& described) const {
    if (!topic_) return std::ssize(described.members);
    const Result<client::GroupInfo> group = client::read_group(described);
    if (!group) return 0;
    return std::ranges::count_if(group->members, [&](const client::GroupMember& member) {
      return member.assignment.contains(*topic_);
    });
  }

  // A group that is forbidden, or was deleted after it was listed, gets nulls without a warning.
  bool accepts(int16_t code) {
    const auto error = static_cast<ErrorCode>(code);
    if (is_retriable(error))
      warnings_.add(
          fmt::format("A coordinator reported {}, so some members and lags are missing.", error_name(error)));
    return error == ErrorCode::kNone;
  }

  void fetch_offsets(std::span<const client::ListedGroup> groups) {
    size_t offsets = 0;
    for (auto rest = groups; !rest.empty();) {
      if (offsets > kMaxOffsetsPerPage) {
        warnings_.add(
            "These groups have too many committed offsets, so those of the last ones were not read. Search "
            "for fewer groups.");
        break;
      }
      const auto batch = rest.first(std::min(rest.size(), kGroupsPerOffsetFetch));
      rest = rest.subspan(batch.size());
      std::map<BrokerId, protocol::OffsetFetchRequest> requests;
      for (const client::ListedGroup& group : batch)
        if (type_of(group) != "share")
          requests[group.coordinator].groups.push_back({.group_id = group.name, .topics = std::nullopt});
      for (const auto& [broker, reply] : brokers_.send(std::move(requests), kBatchedOffsetFetch))
        for (const auto& group : reply->groups)
          if (accepts(group.error_code)) offsets += keep_offsets(group);
      sum_share_lags(batch);
    }
  }

  void sum_share_lags(std::span<const client::ListedGroup> groups) {
    std::map<BrokerId, protocol::DescribeShareGroupOffsetsRequest> requests;
    for (const client::ListedGroup& group : groups)
      if (type_of(group) == "share")
        requests[group.coordinator].groups.push_back({.group_id = group.name, .topics = std::nullopt});
    for (const auto& [broker, reply] : brokers_.send(std::move(requests))) {
      for (const auto& group : reply->groups) {
        if (!accepts(group.error_code)) continue;
        const client::GroupOffsets offsets = *client::read_share_offsets(group);
        if (!offsets.errors.empty()) warnings_.add(kShareOffsetsMissing);
        for (const auto& [name, lag] : offsets.share_lags) {
          if (!counts(name.topic)) continue;
          add_known_lag(lags_[std::string(group.group_id)], lag);
        }
      }
    }
  }

  // Returns their number.
  size_t keep_offsets(const auto& group) {
    std::vector<Committed> kept;
    for (const auto& topic : group.topics) {
      if (!counts(topic.name)) continue;
      auto& ends = ends_[std::string(topic.name)];
      for (const auto& p : topic.partitions)
        if (p.error_code == 0 && p.committed_offset >= 0)
          kept.push_back({p.committed_offset, &ends[p.partition_index]});
    }
    const size_t count = kept.size();
    if (count > 0) committed_.emplace(group.group_id, std::move(kept));
    return count;
  }

  void sum_lags(std::span<const client::ListedGroup> groups) {
    fetch_offsets(groups);
    read_end_offsets(brokers_, ends_, warnings_);
    for (const auto& [id, offsets] : committed_)
      for (const Committed& committed : offsets)
        add_known_lag(lags_[id], client::consumer_lag(committed.offset, *committed.end));
  }

  BrokerRequests& brokers_;
  const std::optional<std::string> topic_;
  Warnings& warnings_;
  std::map<std::string, std::optional<int64_t>> members_, lags_;  // by group id
  std::map<std::string, std::vector<Committed>> committed_;
  EndOffsets ends_;
};

// A classic group's leader can assign any names and numbers. Each partition becomes a row with a copy of its topic's name,
// so an assignment of 1 MB could take gigabytes.
void drop_excess_assignments(client::GroupInfo& group, Warnings& warnings) {
  size_t left = kMaxAssignmentBytes;
  for (client::GroupMember& member : group.members) {
    const size_t dropped = std::erase_if(member.assignment, [&](const auto& topic) {
      const size_t bytes = (topic.first.size() + kAssignmentRowBytes) * topic.second.size();
      if (bytes > left) return true;
      left -= bytes;
      return false;
    });
    if (dropped > 0) warnings.add("The members' assignments are too large, so some are missing.");
  }
}

json::Array group_members_json(const client::GroupInfo& group) {
  json::Array members;
  for (const client::GroupMember& member : group.members) {
    json::Array assignment;
    for (auto [topic, partitions] : member.assignment) {
      std::ranges::sort(partitions);
      assignment.push_back(json::Object{{"topic", topic}, {"partitions", json::array_of(partitions)}});
    }
    members.push_back(json::Object{{"id", member.id},
                                   {"instance_id", json::or_null(member.instance_id)},
                                   {"client_id", member.client_id},
                                   {"host", member.host},
                                   {"assignment", std::move(assignment)}});
    if (const auto& tasks = member.tasks)
      members.back().as_object()["tasks"] = json::Object{{"process", tasks->process},
                                                         {"active", json::array_of(tasks->active)},
                                                         {"standby", json::array_of(tasks->standby)},
                                                         {"warmup", json::array_of(tasks->warmup)}};
  }
  return members;
}

// Sorted by id.
Result<std::vector<client::ListedGroup>> find_groups(BrokerRequests& brokers, std::string search,
                                                     Warnings& warnings) {
  absl::AsciiStrToLower(&search);
  TRY_ASSIGN(
      const auto replies,
      brokers.list_at_coordinators(kConsumerOffsetsTopic, protocol::ListGroupsRequest{}, "groups", warnings));
  std::vector<client::ListedGroup> groups;
  for (const auto& [broker, reply] : replies) client::add_listed_groups(reply.message, broker, groups);
  std::erase_if(
      groups, [&](const client::ListedGroup& group) { return !contains_ignoring_case(group.name, search); });
  std::ranges::sort(groups, {}, &client::ListedGroup::name);
  // While a coordinator moves, two brokers can list a group.
  const auto repeated = std::ranges::unique(groups, {}, &client::ListedGroup::name);
  groups.erase(repeated.begin(), repeated.end());
  return groups;
}

Result<std::string> group_list_option(const Call& call, std::string_view name, std::string fallback) {
  if (!call.parameters.contains(name)) return fallback;
  return text_parameter(call, name);
}

}  // namespace

Result<json::Object> list_groups(const Call& call) {
  TRY_ASSIGN(const Page page, page_parameters(call));
  TRY_ASSIGN(std::string search, group_list_option(call, "search", ""));
  TRY_ASSIGN(const std::string sort, group_list_option(call, "sort", "id"));
  if (sort != "id" && sort != "lag") return invalid_request("sort must be id or lag.");
  std::optional<std::string> topic;
  if (call.parameters.contains("topic")) {
    TRY_ASSIGN(const client::TopicInfo described, topic_of_call(call));
    topic = described.name;
  }
  Warnings warnings;
  BrokerRequests brokers(call.cluster);
  TRY_ASSIGN(auto groups, find_groups(brokers, std::move(search), warnings));
  GroupFigures figures(brokers, topic, warnings);
  figures.read(topic || sort == "lag" ? std::span<const client::ListedGroup>(groups) : page.of(groups));
  if (topic) std::erase_if(groups, [&](const auto& group) { return !figures.consumes(group); });
  if (sort == "lag")
    std::ranges::stable_sort(groups, std::greater(), [&](const auto& group) { return figures.lag(group); });
  json::Array rows;
  for (const client::ListedGroup& group : page.of(groups)) rows.push_back(figures.row(group));
  return json::Object{
      {"matching", groups.size()}, {"groups", std::move(rows)}, {"warnings", warnings.to_json()}};
}

Result<json::Object> get_group(const Call& call) {
  TRY_ASSIGN(const std::string id, text_parameter(call, "id"));
  Warnings warnings;
  BrokerRequests brokers(call.cluster);
  TRY_ASSIGN(client::GroupInfo group, read_existing_group(call, brokers, id, warnings));
  std::ranges::sort(group.members, {}, &client::GroupMember::id);  // the same order in each response
  drop_excess_assignments(group, warnings);
  TRY_ASSIGN(const auto progress, read_group_offsets(brokers, group));
  if (!progress.errors.empty()) warnings.add(kShareOffsetsMissing);
  const auto partitions = client::partitions_of_group(group, progress);
  EndOffsets ends;
  for (const auto& [name, partition] : partitions) ends[name.topic].try_emplace(name.partition);
  read_end_offsets(brokers, ends, warnings);

  json::Array offsets;
  std::optional<int64_t> total;
  for (const auto& [name, partition] : partitions) {
    const std::optional<int64_t> end = ends[name.topic][name.partition];
    const std::optional<int64_t> lag = progress.lag(name, end);
    add_known_lag(total, lag);
    offsets.push_back(json::Object{{"topic", name.topic},
                                   {"partition", name.partition},
                                   {"committed", json::or_null(partition.committed)},
                                   {"end_offset", json::or_null(end)},
                                   {"lag", json::or_null(lag)},
                                   {"member", json::or_null(partition.member)}});
  }
  return json::Object{{"id", group.name},
                      {"type", group.type},
                      {"state", group.state},
                      {"assignor", group.assignor},
                      {"coordinator", group.coordinator.value},
                      {"members", group_members_json(group)},
                      {"offsets", std::move(offsets)},
                      {"lag", json::or_null(total)},
                      {"warnings", warnings.to_json()}};
}

Result<json::Object> delete_group(const Call& call) {
  TRY_ASSIGN(const std::string id, text_parameter(call, "id"));
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, id));
  const auto reply =
      call.cluster.ask_broker(coordinator, protocol::DeleteGroupsRequest{.groups_names = {id}});
  if (!reply || (*reply)->results.empty())
    return fail(
        ErrorCode::kBrokerNotAvailable,
        fmt::format("Broker {}, the group's coordinator, did not respond. The group may have been deleted.",
                    coordinator.value));
  switch (const auto error = static_cast<ErrorCode>((*reply)->results.front().error_code)) {
    case ErrorCode::kNone: return Warnings().done();
    case ErrorCode::kNonEmptyGroup: return group_has_members();
    case ErrorCode::kGroupIdNotFound: return group_failure(id, error);
    case ErrorCode::kGroupAuthorizationFailed:
      return fail(error, fmt::format("You may not delete the group \"{}\".", id));
    default: return fail(error, fmt::format("Deleting the group \"{}\" failed: {}.", id, error_name(error)));
  }
}

}  // namespace moldau::console
