#include <fmt/format.h>

#include <algorithm>

#include "config/defaults.h"
#include "config/documentation.h"
#include "config/ignored_keys.h"
#include "console/api/config_edits.h"
#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "metadata/cluster_image.h"
#include "metadata/defaults.h"
#include "metadata/features.h"
#include "metadata/peers.h"
#include "operations/admin/config_risks.h"
#include "operations/admin/configs.h"

namespace moldau::console {
namespace {

Error config_error(std::string_view action, const client::ConfigResource& resource, ErrorCode code,
                   std::optional<std::string_view> message = std::nullopt) {
  if (resource.kind == client::ConfigKind::kTopic) return topic_error(action, resource.name, code, message);
  const std::string subject = resource.name.empty() ? "the cluster" : "broker " + resource.name;
  if (code == ErrorCode::kClusterAuthorizationFailed)
    return {code, fmt::format("You may not {} {}.", action, subject)};
  return {code, fmt::format("Could not {} {}: {}", action, subject, message.value_or(error_name(code)))};
}

Result<std::vector<client::ConfigEntry>> config_entries_of(client::Cluster& cluster,
                                                           const client::ConfigResource& resource,
                                                           bool details) {
  TRY_ASSIGN(auto described,
             client::describe_configs(cluster, std::span(&resource, 1), {.details = details}));
  if (const auto& error = described.front().error)
    return std::unexpected(config_error("read the configuration of", resource, error->code));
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
          {"removable", entry.source == config::Source::kTopic},
          {"documentation", json::or_null(entry.documentation)},
          {"synonyms", std::move(synonyms)}};
}

config::Source own_config_source(const client::ConfigResource& resource) {
  if (resource.kind == client::ConfigKind::kTopic) return config::Source::kTopic;
  return resource.name.empty() ? config::Source::kDynamicDefaultBroker : config::Source::kDynamicBroker;
}

std::optional<std::string_view> own_config_value(const client::ConfigResource& resource,
                                                 const std::vector<client::ConfigEntry>& entries,
                                                 std::string_view key) {
  const auto entry = std::ranges::find(entries, key, &client::ConfigEntry::name);
  if (entry == entries.end() || entry->source != own_config_source(resource)) return std::nullopt;
  return entry->value;
}

// A broker may spell a value differently than the request, so any change of a key counts.
void wait_until_configs_shown(client::Cluster& cluster, const client::ConfigResource& resource,
                              const std::vector<ConfigValue>& changes,
                              const std::vector<client::ConfigEntry>& before) {
  for (client::Retry retry(cluster, kBrokerWait);;) {
    const auto now = config_entries_of(cluster, resource, false);
    const auto is_shown = [&](const ConfigValue& change) {
      const auto value = own_config_value(resource, *now, change.key);
      return value == change.value || value != own_config_value(resource, before, change.key);
    };
    if (!now || std::ranges::all_of(changes, is_shown) || !retry.again(ErrorCode::kRequestTimedOut)) return;
  }
}

Status send_config_change(client::Cluster& cluster, const client::ResourceChanges& wanted) {
  const auto outcomes = client::alter_configs(cluster, std::span(&wanted, 1), false);
  if (!outcomes) return std::unexpected(unconfirmed_change(outcomes.error()));
  const auto& [code, message, is_answered] = outcomes->front();
  if (code == 0) return {};
  if (!is_answered) return fail(ErrorCode{code}, message.value_or(""));
  return std::unexpected(config_error("configure", wanted.resource, ErrorCode{code}, message));
}

// DescribeConfigs lists only the cluster's defaults that are set.
void add_unset_defaults(const ClusterImage& image, std::vector<client::ConfigEntry>& entries) {
  const config::Properties no_file;
  const config::BrokerValues values{.given = no_file, .defaults = defaults_in_force(image)};
  for (const config::Key& key : config::broker_keys()) {
    if (key.effect == config::Effect::kNone || read_only_reason(key, {.is_one_broker = false}) ||
        std::ranges::find(entries, key.name, &client::ConfigEntry::name) != entries.end())
      continue;
    client::ConfigEntry& entry = entries.emplace_back();
    entry.name = key.name;
    entry.value = config::default_in_force(key, values);
    entry.source = config::Source::kDefault;
    entry.sensitive = key.type == config::Type::kPassword;
    entry.documentation = config::documentation(key);
  }
  std::ranges::sort(entries, {}, &client::ConfigEntry::name);
}

// Without a broker: the cluster's defaults.
Result<json::Object> get_broker_keys(const Call& call, std::optional<BrokerId> broker) {
  const client::ConfigResource resource{client::ConfigKind::kBroker,
                                        broker ? std::to_string(broker->value) : ""};
  TRY_ASSIGN(auto entries, config_entries_of(call.cluster, resource, true));
  const BrokerRegistration* registered = broker ? call.image.broker(*broker) : nullptr;
  const EditScope scope{.is_one_broker = broker.has_value(),
                        .runs_moldau = !registered || runs_moldau(registered->features),
                        .has_elr = call.image.feature_level(kEligibleLeaderReplicasFeature) > 0,
                        .has_default_min_isr = defaults_in_force(call.image) == Defaults::kMoldau,
                        .has_quorum_acks = call.image.feature_level(kQuorumAcksFeature) > 0};
  if (!broker) add_unset_defaults(call.image, entries);
  json::Array configs;
  for (const client::ConfigEntry& entry : entries) {
    json::Object shown = config_entry_to_json(entry);
    const config::Key* key = config::find(config::broker_keys(), entry.name);
    if (const auto reason = key ? read_only_reason(*key, scope) : std::nullopt) {
      shown["read_only"] = true;
      shown["read_only_reason"] = *reason;
    }
    shown["removable"] = entry.source == own_config_source(resource) && is_removable(entry.name, scope);
    configs.push_back(std::move(shown));
  }
  return json::Object{{"configs", std::move(configs)}};
}

Result<json::Object> alter_configs_of(const Call& call, const client::ConfigResource& resource) {
  TRY_ASSIGN(const Fields fields, Fields::of(call.body, {"configs"}));
  const json::Value* configs = fields.find("configs");
  if (!configs) return invalid_request("configs is missing.");
  TRY_ASSIGN(const auto changes, config_values(*configs));
  if (changes.empty()) return invalid_request("configs has no key.");
  client::ResourceChanges wanted{resource, {}};
  for (const auto& [key, value] : changes)
    wanted.changes.push_back({std::string(key), value ? config::Operation::kSet : config::Operation::kDelete,
                              std::optional<std::string>(value)});
  const auto before = config_entries_of(call.cluster, resource, false);
  TRY_ASSIGN(const auto losses, client::losses_of_records(call.cluster, std::span(&wanted, 1), call.now));
  TRY(require_consent(call, losses));
  TRY(send_config_change(call.cluster, wanted));
  Warnings warnings;
  if (before) {
    wait_until_configs_shown(call.cluster, resource, changes, *before);
    for (const std::string& warning : client::durability_warnings(wanted.changes, *before))
      warnings.add(warning + ".");
  }
  const bool is_one_broker = resource.kind == client::ConfigKind::kBroker && !resource.name.empty();
  for (const ConfigValue& change : changes) {
    if (!is_one_broker || !change.value) continue;
    if (auto warning = config::one_broker_warning(resource.name, change.key, *change.value))
      warnings.add(*std::move(warning));
  }
  return warnings.done();
}

}  // namespace

Result<json::Object> get_topic_configs(const Call& call) {
  TRY_ASSIGN(const std::string topic, topic_parameter(call));
  TRY_ASSIGN(const auto entries, config_entries_of(call.cluster, {client::ConfigKind::kTopic, topic}, true));
  json::Array configs;
  for (const client::ConfigEntry& entry : entries) configs.push_back(config_entry_to_json(entry));
  return json::Object{{"configs", std::move(configs)}};
}

Result<json::Object> alter_topic_configs(const Call& call) {
  TRY_ASSIGN(const std::string topic, topic_parameter(call));
  return alter_configs_of(call, {client::ConfigKind::kTopic, topic});
}

Result<json::Object> get_broker_configs(const Call& call) {
  TRY_ASSIGN(const BrokerId broker, unfenced_broker_of_call(call));
  return get_broker_keys(call, broker);
}

Result<json::Object> alter_broker_configs(const Call& call) {
  TRY_ASSIGN(const BrokerId broker, unfenced_broker_of_call(call));
  return alter_configs_of(call, {client::ConfigKind::kBroker, std::to_string(broker.value)});
}

Result<json::Object> get_cluster_configs(const Call& call) {
  return get_broker_keys(call, std::nullopt);
}

Result<json::Object> alter_cluster_configs(const Call& call) {
  return alter_configs_of(call, {client::ConfigKind::kBroker, ""});
}

}  // namespace moldau::console
