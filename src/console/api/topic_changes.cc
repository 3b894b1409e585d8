#include <fmt/format.h>

#include <limits>
#include <utility>

#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "metadata/topic_names.h"
#include "operations/admin/topic_changes.h"

namespace moldau::console {
namespace {

Status check_topic_outcome(std::string_view action, std::string_view topic,
                           const client::TopicOutcomes& outcomes) {
  if (!outcomes) return std::unexpected(unconfirmed_change(outcomes.error()));
  if (outcomes->empty()) return std::unexpected(topic_error(action, topic, ErrorCode::kUnknownServerError));
  const client::TopicOutcome& outcome = outcomes->front();
  if (outcome.error_code == 0) return {};
  return std::unexpected(topic_error(action, topic, ErrorCode{outcome.error_code}, outcome.error_message));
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
  client::NewTopic topic{name, static_cast<int32_t>(partitions.value_or(-1)),
                         static_cast<int32_t>(factor.value_or(-1))};
  if (const json::Value* configs = fields.find("configs")) {
    TRY_ASSIGN(const auto values, config_values(*configs));
    for (const ConfigValue& config : values) {
      if (!config.value) return invalid_request("A value of configs must be a string.");
      topic.configs.emplace_back(config.key, *config.value);
    }
  }
  TRY(check_topic_outcome("create", name, client::create_topics(call.cluster, std::span(&topic, 1), false)));
  client::wait_until_shown(call.cluster, std::span(&name, 1), [](const client::TopicInfo& shown) {
    return shown.error != ErrorCode::kUnknownTopicOrPartition;
  });
  return Warnings().done();
}

Result<json::Object> delete_topic(const Call& call) {
  TRY_ASSIGN(const std::string name, topic_parameter(call));
  TRY(require_consent(call, client::losses_by_deletion(std::span(&name, 1))));
  std::pair<std::string, Uuid> wanted(name, Uuid());
  if (const auto id = call.parameters.find("topic_id"); id != call.parameters.end()) {
    TRY_ASSIGN(const client::TopicInfo topic, topic_of_call(call));
    if (id->second != topic.id.text())
      return fail(ErrorCode::kUnknownTopicId,
                  "The topic was deleted and created again. The new topic was not deleted.");
    wanted.second = topic.id;
  }
  TRY(check_topic_outcome("delete", name, client::delete_topics(call.cluster, std::span(&wanted, 1))));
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
  const std::pair<std::string, int32_t> wanted(name, static_cast<int32_t>(count));
  TRY(check_topic_outcome("add partitions to", name,
                          client::grow_topics(call.cluster, std::span(&wanted, 1), false)));
  client::wait_until_shown(call.cluster, std::span(&name, 1), [&](const client::TopicInfo& shown) {
    return std::cmp_greater_equal(shown.partitions.size(), count);
  });
  return Warnings().done();
}

}  // namespace moldau::console
