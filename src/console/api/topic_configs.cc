#include <algorithm>

#include "client/admin/configs.h"
#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "protocol/messages/incremental_alter_configs.h"

namespace moldau::console {
namespace {

constexpr int8_t kSetTopicKey = 0, kDeleteTopicKey = 1;  // operations of IncrementalAlterConfigs

Result<std::vector<client::ConfigEntry>> topic_config_entries(client::Cluster& cluster,
                                                              const std::string& topic, bool details) {
  const client::ConfigResource resource{client::ConfigKind::kTopic, topic};
  TRY_ASSIGN(auto described,
             client::describe_configs(cluster, std::span(&resource, 1), {.details = details}));
  if (const auto& error = described.front().error)
    return std::unexpected(topic_error("read the configuration of", topic, error->code));
  return std::move(described.front().entries);
}

json::Object config_entry_to_json(const client::ConfigEntry& entry) {
  json::Array synonyms;
  for (const client::ConfigSynonym& synonym : entry.synonyms)
    synonyms.push_back(json::Object{{"name", synonym.name},
                                    {"value", json::or_null(synonym.value)},
                                    {"source", client::source_name(synonym.source)}});
  return {{"name", entry.name},
          {"value", json::or_null(entry.value)},
          {"source", client::source_name(entry.source)},
          {"sensitive", entry.sensitive},
          {"read_only", entry.read_only},
          {"documentation", json::or_null(entry.documentation)},
          {"synonyms", std::move(synonyms)}};
}

std::optional<std::string_view> own_topic_value(const std::vector<client::ConfigEntry>& entries,
                                                std::string_view key) {
  const auto entry = std::ranges::find(entries, key, &client::ConfigEntry::name);
  if (entry == entries.end() || entry->source != config::Source::kTopic) return std::nullopt;
  return entry->value;
}

// A broker may spell a value differently than the request, so any change of a key counts.
void wait_until_configs_shown(client::Cluster& cluster, const std::string& topic,
                              const std::vector<ConfigValue>& changes,
                              const std::vector<client::ConfigEntry>& before) {
  for (client::Retry retry(cluster, kBrokerWait);;) {
    const auto now = topic_config_entries(cluster, topic, false);
    const auto is_shown = [&](const ConfigValue& change) {
      const auto value = own_topic_value(*now, change.key);
      return value == change.value || value != own_topic_value(before, change.key);
    };
    if (!now || std::ranges::all_of(changes, is_shown) || !retry.again(ErrorCode::kRequestTimedOut)) return;
  }
}

}  // namespace

Result<json::Object> get_topic_configs(const Call& call) {
  TRY_ASSIGN(const std::string topic, topic_parameter(call));
  TRY_ASSIGN(const auto entries, topic_config_entries(call.cluster, topic, true));
  json::Array configs;
  for (const client::ConfigEntry& entry : entries) configs.push_back(config_entry_to_json(entry));
  return json::Object{{"configs", std::move(configs)}};
}

Result<json::Object> alter_topic_configs(const Call& call) {
  TRY_ASSIGN(const std::string topic, topic_parameter(call));
  TRY_ASSIGN(const Fields fields, Fields::of(call.body, {"configs"}));
  const json::Value* configs = fields.find("configs");
  if (!configs) return invalid_request("configs is missing.");
  TRY_ASSIGN(const auto changes, config_values(*configs));
  if (changes.empty()) return invalid_request("configs has no key.");
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(client::ConfigKind::kTopic);
  resource.resource_name = topic;
  for (const ConfigValue& change : changes)
    resource.configs.push_back({change.key, change.value ? kSetTopicKey : kDeleteTopicKey, change.value});
  const auto before = topic_config_entries(call.cluster, topic, false);
  TRY_ASSIGN(const auto reply, request_topic_change(call.cluster, request));
  TRY(check_topic_result("configure", topic, reply->responses));
  if (before) wait_until_configs_shown(call.cluster, topic, changes, *before);
  return Warnings().done();
}

}  // namespace moldau::console
