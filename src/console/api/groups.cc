#include <fmt/format.h>

#include <algorithm>

#include "client/text_search.h"
#include "console/api/group_reader.h"
#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/partition_changes.h"
#include "console/api/topic_lookup.h"
#include "metadata/topic_names.h"
#include "operations/admin/coordinator_lists.h"
#include "operations/admin/group_changes.h"
#include "operations/admin/group_figures.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxOffsetsPerPage = 200'000;   // no further groups are fetched after this many
constexpr size_t kMaxAssignmentBytes = 8 << 20;  // of one group's rows of assigned partitions
constexpr size_t kAssignmentRowBytes = 100;      // without the topic's name

client::LagWarner warn_in(Warnings& warnings) {
  return [&warnings](std::string sentence) { warnings.add(std::move(sentence)); };
}

json::Object group_row(const client::ListedGroup& group, const client::GroupFigures& figures) {
  const client::TotalLag total = figures.lag(group);
  return {{"id", group.name},
          {"type", client::type_of(group)},
          {"state", group.state},
          {"coordinator", group.coordinator.value},
          {"members", json::or_null(figures.members(group))},
          {"lag", json::or_null(total.lag)},
          {"oldest_unread_age_ms", json::or_null(total.age_ms)}};
}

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
    if (member.user) members.back().as_object()["user"] = *member.user;
    if (const auto& tasks = member.tasks)
      members.back().as_object()["tasks"] = json::Object{{"process", tasks->process},
                                                         {"active", json::array_of(tasks->active)},
                                                         {"standby", json::array_of(tasks->standby)},
                                                         {"warmup", json::array_of(tasks->warmup)}};
  }
  return members;
}

// Sorted by id.
Result<std::vector<client::ListedGroup>> find_groups(BrokerRequests& brokers,
                                                     const client::TextSearch& search, Warnings& warnings) {
  TRY_ASSIGN(const auto coordinators, brokers.coordinators(kConsumerOffsetsTopic, "groups", warnings));
  auto list = client::list_groups_at(brokers, coordinators);
  brokers.warn_of_gaps(list.errors, "groups", warnings);
  std::erase_if(list.entries, [&](const client::ListedGroup& group) { return !search.is_in(group.name); });
  return std::move(list.entries);
}

Result<std::string> group_list_option(const Call& call, std::string_view name, std::string fallback) {
  if (!call.parameters.contains(name)) return fallback;
  return text_parameter(call, name);
}

Result<client::GroupOrder> group_order(const Call& call) {
  TRY_ASSIGN(const std::string sort, group_list_option(call, "sort", "id"));
  if (sort == "id") return client::GroupOrder::kId;
  if (sort == "lag") return client::GroupOrder::kLag;
  if (sort == "age") return client::GroupOrder::kAge;
  return invalid_request("sort must be id, lag or age.");
}

}  // namespace

Result<json::Object> list_groups(const Call& call) {
  TRY_ASSIGN(const Page page, page_parameters(call));
  TRY_ASSIGN(const std::string search, group_list_option(call, "search", ""));
  TRY_ASSIGN(const client::GroupOrder order, group_order(call));
  std::optional<std::string> topic;
  if (call.parameters.contains("topic")) {
    TRY_ASSIGN(const client::TopicInfo described, topic_of_call(call));
    topic = described.name;
  }
  Warnings warnings;
  BrokerRequests brokers(call.cluster);
  TRY_ASSIGN(auto groups, find_groups(brokers, client::TextSearch(search), warnings));
  client::GroupFigures figures(brokers, {topic, kMaxOffsetsPerPage}, warn_in(warnings));
  figures.read(topic || order != client::GroupOrder::kId ? std::span<const client::ListedGroup>(groups)
                                                         : page.of(groups));
  if (topic) std::erase_if(groups, [&](const auto& group) { return !figures.consumes(group); });
  const bool needs_all_ages = order == client::GroupOrder::kAge;
  if (needs_all_ages) figures.read_ages(groups);
  figures.sort(groups, order);
  if (!needs_all_ages) figures.read_ages(page.of(groups));
  warnings.add_unresponsive(brokers.unresponsive(), "offsets");
  json::Array rows;
  for (const client::ListedGroup& group : page.of(groups)) rows.push_back(group_row(group, figures));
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
  client::add_users(call.cluster, group);
  TRY_ASSIGN(const auto progress, read_group_offsets(brokers, group));
  auto owners = client::partitions_of_group(group, progress);
  const auto lags = client::read_group_lags(brokers, group, progress, warn_in(warnings));
  warnings.add_unresponsive(brokers.unresponsive(), "offsets");

  json::Array offsets;
  for (const client::PartitionLag& each : lags) {
    json::Object row{{"topic", each.name.topic},
                     {"partition", each.name.partition},
                     {"committed", json::or_null(each.offset)},
                     {"end_offset", json::or_null(each.end)},
                     {"lag", json::or_null(each.lag)},
                     {"oldest_unread_age_ms", json::or_null(each.age_ms)},
                     {"member", json::or_null(owners[each.name].member)}};
    if (each.offset && !each.odd_position().empty()) row["position"] = each.odd_position();
    if (each.missed() > 0) row["missed"] = each.missed();
    offsets.push_back(std::move(row));
  }
  const client::TotalLag total = client::total_lag(lags);
  return json::Object{{"id", group.name},
                      {"type", group.type},
                      {"state", group.state},
                      {"assignor", group.assignor},
                      {"coordinator", group.coordinator.value},
                      {"members", group_members_json(group)},
                      {"offsets", std::move(offsets)},
                      {"lag", json::or_null(total.lag)},
                      {"oldest_unread_age_ms", json::or_null(total.age_ms)},
                      {"warnings", warnings.to_json()}};
}

Result<json::Object> delete_group(const Call& call) {
  TRY_ASSIGN(const std::string id, text_parameter(call, "id"));
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, id));
  const auto reply = client::delete_group(call.cluster, coordinator, id);
  if (!reply)
    return fail(
        ErrorCode::kBrokerNotAvailable,
        fmt::format("Broker {}, the group's coordinator, did not respond. The group may have been deleted.",
                    coordinator.value));
  switch (const auto error = *reply) {
    case ErrorCode::kNone: return Warnings().done();
    case ErrorCode::kNonEmptyGroup: return group_has_members();
    case ErrorCode::kGroupIdNotFound: return group_failure(id, error);
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorNotAvailable:
      return fail(error, "The group's coordinator is moving. The group may have been deleted.");
    case ErrorCode::kGroupAuthorizationFailed:
      return fail(error, fmt::format("You may not delete the group \"{}\".", id));
    default: return fail(error, fmt::format("Deleting the group \"{}\" failed: {}.", id, error_name(error)));
  }
}

}  // namespace moldau::console
