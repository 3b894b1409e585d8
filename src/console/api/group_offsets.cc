#include <fmt/format.h>

#include <algorithm>

#include "console/api/group_reader.h"
#include "console/api/handlers.h"
#include "console/api/partition_changes.h"
#include "console/api/topic_lookup.h"
#include "metadata/topic_names.h"
#include "operations/admin/group_changes.h"
#include "operations/admin/offset_reset.h"

namespace moldau::console {
namespace {

Result<client::ResetTarget> parse_reset_target(const Fields& body) {
  TRY_ASSIGN(const std::string to, body.text("to"));
  if (to == "earliest" || to == "latest") {
    if (body.find("value")) return invalid_request(fmt::format("\"{}\" takes no value.", to));
    return client::ResetTarget{to == "earliest" ? client::ResetTo::kLogStart : client::ResetTo::kLogEnd};
  }
  if (to != "offset" && to != "time" && to != "shift")
    return invalid_request("to must be earliest, latest, offset, time or shift.");
  using Limits = std::numeric_limits<int64_t>;
  TRY_ASSIGN(const int64_t value, body.integer("value", {to == "shift" ? Limits::min() : 0, Limits::max()}));
  if (to == "shift") return client::ResetTarget{client::ResetTo::kShift, value};
  return client::ResetTarget{to == "time" ? client::ResetTo::kTime : client::ResetTo::kOffset, value};
}

struct ResetScope {
  std::vector<client::TopicPartitionName> names;
  std::map<std::string, Uuid> topic_ids;
};

// All partitions of `topic` or `only` one, or else those of `committed` that still exist.
Result<ResetScope> reset_scope(client::Cluster& cluster, const std::optional<std::string>& topic,
                               std::optional<int64_t> only,
                               const std::set<client::TopicPartitionName>& committed) {
  std::vector<std::string> topic_names;
  if (topic)
    topic_names.push_back(*topic);
  else
    for (const auto& name : committed)
      if (topic_names.empty() || topic_names.back() != name.topic) topic_names.push_back(name.topic);
  TRY_ASSIGN(const auto topics, client::named_topics(cluster, topic_names));
  ResetScope scope;
  for (const client::TopicInfo& info : topics) {
    if (topic && info.error != ErrorCode::kNone)
      return std::unexpected(topic_error("describe", info.name, info.error));
    scope.topic_ids[info.name] = info.id;
    if (only) TRY(check_partition_exists(info, *only));
    for (const client::PartitionInfo& partition : info.partitions) {
      if (only && partition.index != *only) continue;
      client::TopicPartitionName name{info.name, partition.index};
      if (!topic && !committed.contains(name)) continue;
      // Leaving it out would make a reset look complete that is not.
      if (!partition.has_leader())
        return fail(ErrorCode::kLeaderNotAvailable,
                    fmt::format("{}-{} has no leader, so its new offset cannot be computed.", info.name,
                                partition.index));
      scope.names.push_back(std::move(name));
    }
  }
  return scope;
}

// The offsets of a deleted topic would skip records of a new one with its name. parse_new_offsets() has accepted `body`.
Status check_previewed_topics(client::Cluster& cluster, const Fields& body) {
  std::map<std::string, std::set<std::string>> previewed;
  std::vector<std::string> names;
  for (const json::Value& offset : json::elements(body.find("offsets"))) {
    const json::Value* given = json::find(&offset, "topic_id");
    if (!given || given->is_null()) continue;
    TRY_ASSIGN(std::string id, protocol_text(*given, "topic_id"));
    const std::string name(offset.at("topic").as_string());
    if (!previewed.contains(name)) names.push_back(name);
    previewed[name].insert(std::move(id));
  }
  if (names.empty()) return {};
  TRY_ASSIGN(const auto topics, client::named_topics(cluster, names));
  for (const client::TopicInfo& topic : topics) {
    if (topic.error != ErrorCode::kNone)
      return std::unexpected(topic_error("describe", topic.name, topic.error));
    if (previewed[topic.name] != std::set<std::string>{topic.id.text()})
      return fail(
          ErrorCode::kUnknownTopicId,
          fmt::format("Topic {} was deleted and created again since the preview, so nothing was changed.",
                      topic.name));
  }
  return {};
}

}  // namespace

Result<json::Object> preview_offsets(const Call& call) {
  TRY_ASSIGN(const std::string id, text_parameter(call, "id"));
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"to", "value", "topic", "partition"}));
  TRY_ASSIGN(const client::ResetTarget target, parse_reset_target(body));
  TRY_ASSIGN(const auto topic, body.optional_text("topic"));
  TRY_ASSIGN(const auto partition, body.optional_integer("partition"));
  constexpr WallMs kClockDifference = 60'000;
  if (target.to == client::ResetTo::kTime && target.value > call.now + kClockDifference)
    return invalid_request("That time is in the future. To skip all records, reset to the latest offset.");
  if (topic) TRY(validate_topic_name(*topic));
  if (partition && !topic) return invalid_request("A partition needs a topic.");
  Warnings about_members;
  BrokerRequests brokers(call.cluster);
  TRY_ASSIGN(const client::GroupInfo group, read_existing_group(call, brokers, id, about_members));
  TRY_ASSIGN(const auto current, read_group_offsets(brokers, group));
  TRY_ASSIGN(const auto of_group, topic ? std::vector<client::TopicPartitionName>()
                                        : client::partitions_to_reset(call.cluster, group, current, target));
  TRY_ASSIGN(const ResetScope scope,
             reset_scope(call.cluster, topic, partition, {of_group.begin(), of_group.end()}));
  const auto& names = scope.names;
  TRY(current.check_known(names));
  std::set<BrokerId> unresponsive;
  TRY_ASSIGN(const auto found,
             client::find_offsets_once(call.cluster, client::reset_queries(names, target), unresponsive));
  if (!unresponsive.empty())
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("Broker {} did not respond, so the new offsets cannot be computed.",
                            unresponsive.begin()->value));
  TRY_ASSIGN(const auto plans, client::plan_reset(names, target, current.committed, found));
  json::Array offsets;
  for (const client::PlannedOffset& plan : plans)
    offsets.push_back(json::Object{{"topic", plan.name.topic},
                                   {"topic_id", scope.topic_ids.at(plan.name.topic).text()},
                                   {"partition", plan.name.partition},
                                   {"committed", json::or_null(plan.before)},
                                   {"offset", plan.after},
                                   {"end_offset", plan.end}});
  json::Object preview{{"offsets", std::move(offsets)}};
  for (const std::string& loss : client::losses_by_reset(plans, target)) preview["loss"] = loss;
  return preview;
}

Result<json::Object> commit_offsets(const Call& call) {
  TRY_ASSIGN(const std::string id, text_parameter(call, "id"));
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"offsets"}));
  TRY_ASSIGN(const auto offsets, parse_new_offsets(body));
  // The commit would create a group that does not exist.
  Warnings about_members;
  BrokerRequests brokers(call.cluster);
  TRY_ASSIGN(const client::GroupInfo group, read_existing_group(call, brokers, id, about_members));
  if (group.is_active()) return group_has_members();
  TRY(check_previewed_topics(call.cluster, body));

  const auto results = client::store_offsets(call.cluster, group, offsets);
  if (!results)
    return fail(
        results.error().code,
        fmt::format("Broker {}, the group's coordinator, did not respond. The offsets may have been changed.",
                    group.coordinator.value));
  TRY(commit_outcome(*results));
  return Warnings().done();
}

}  // namespace moldau::console
