#include <fmt/format.h>

#include <limits>
#include <utility>

#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "metadata/topic_names.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"

namespace moldau::console {
namespace {

// The views point into `configs`, which may be null.
Status add_new_topic_configs(const json::Value* configs,
                             protocol::CreateTopicsRequest::CreatableTopic& topic) {
  if (!configs) return {};
  TRY_ASSIGN(const auto values, config_values(*configs));
  for (const ConfigValue& config : values) {
    if (!config.value) return invalid_request("A value of configs must be a string.");
    topic.configs.push_back({config.key, config.value});
  }
  return {};
}

}  // namespace

Result<json::Object> create_topic(const Call& call) {
  TRY_ASSIGN(const Fields fields,
             Fields::of(call.body, {"name", "partitions", "replication_factor", "configs"}));
  TRY_ASSIGN(const std::string name, fields.text("name"));
  TRY(validate_topic_name(name));
  if (is_internal_topic(name))
    return invalid_request(
        fmt::format("{} is an internal topic. The brokers create it with the settings that it needs.", name));
  TRY_ASSIGN(const auto partitions, fields.optional_integer("partitions", {.min = 1}));
  TRY_ASSIGN(const auto factor,
             fields.optional_integer("replication_factor", {1, std::numeric_limits<int16_t>::max()}));
  protocol::CreateTopicsRequest request;
  request.timeout_ms = call.cluster.timeout_ms();
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = static_cast<int32_t>(partitions.value_or(-1));
  topic.replication_factor = static_cast<int16_t>(factor.value_or(-1));
  TRY(add_new_topic_configs(fields.find("configs"), topic));
  TRY_ASSIGN(const auto reply, request_topic_change(call.cluster, request));
  TRY(check_topic_result("create", name, reply->topics));
  client::wait_until_shown(call.cluster, std::span(&name, 1), [](const client::TopicInfo& shown) {
    return shown.error != ErrorCode::kUnknownTopicOrPartition;
  });
  return Warnings().done();
}

Result<json::Object> delete_topic(const Call& call) {
  TRY_ASSIGN(const std::string name, topic_parameter(call));
  if (is_internal_topic(name))
    return invalid_request(
        fmt::format("{} is an internal topic. Deleting it would lose the state of its coordinators.", name));
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = call.cluster.timeout_ms();
  request.topics.push_back({name, {}});
  if (const auto id = call.parameters.find("topic_id"); id != call.parameters.end()) {
    TRY_ASSIGN(const client::TopicInfo topic, topic_of_call(call));
    if (id->second != topic.id.text())
      return fail(ErrorCode::kUnknownTopicId,
                  "The topic was deleted and created again. The new topic was not deleted.");
    request.topics.front() = {std::nullopt, topic.id};
  }
  request.topic_names.emplace_back(name);
  TRY_ASSIGN(const auto reply, request_topic_change(call.cluster, request));
  TRY(check_topic_result("delete", name, reply->responses));
  client::wait_until_shown(call.cluster, std::span(&name, 1),
                           [](const client::TopicInfo& shown) { return shown.error != ErrorCode::kNone; });
  return Warnings().done();
}

Result<json::Object> add_partitions(const Call& call) {
  TRY_ASSIGN(const std::string name, topic_parameter(call));
  TRY_ASSIGN(const Fields fields, Fields::of(call.body, {"count"}));
  TRY_ASSIGN(const int64_t count, fields.integer("count", {.min = 1}));
  if (is_internal_topic(name))
    return invalid_request(fmt::format(
        "{} is an internal topic. With more partitions its coordinators would not find their state.", name));
  protocol::CreatePartitionsRequest request;
  request.timeout_ms = call.cluster.timeout_ms();
  request.topics.push_back({name, static_cast<int32_t>(count), std::nullopt});
  TRY_ASSIGN(const auto reply, request_topic_change(call.cluster, request));
  TRY(check_topic_result("add partitions to", name, reply->results));
  client::wait_until_shown(call.cluster, std::span(&name, 1), [&](const client::TopicInfo& shown) {
    return std::cmp_greater_equal(shown.partitions.size(), count);
  });
  return Warnings().done();
}

}  // namespace moldau::console
