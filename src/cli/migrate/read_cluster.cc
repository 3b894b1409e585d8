#include "cli/migrate/read_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/ascii.h"
#include "base/defaults.h"
#include "client/topics.h"
#include "config/keys.h"
#include "config/value.h"
#include "operations/admin/configs.h"
#include "protocol/api_info.h"

namespace moldau::cli {
namespace {

constexpr size_t kMaxTopicsPerRead = 500;

class FactReader {
 public:
  FactReader(Cluster& cluster, const SettingsCheck& check_settings)
      : cluster_(cluster), check_settings_(check_settings) {}

  Result<MigrationFacts> read() && {
    TRY(cluster_.learn_brokers());
    TRY_ASSIGN(const io::Endpoint at, cluster_.reachable());
    TRY_ASSIGN(const BrokerVersions* versions, cluster_.versions_of(at));
    facts_.bootstrap_server = at.text();
    for (const auto& feature : versions->message.finalized_features)
      facts_.features[std::string(feature.name)] = feature.max_version_level;
    for (const auto& api : versions->message.api_keys)
      if (const protocol::ApiInfo* known = protocol::find_api(api.api_key)) apis_.insert(known->name);
    facts_.uses_zookeeper = !apis_.contains("DescribeQuorum");
    if (facts_.uses_zookeeper) return std::move(facts_);

    note("the brokers' configurations", read_brokers());
    note("the topics' configurations", read_tiered_topics());
    if (apis_.contains("ListConfigResources"))  // without it, there are none
      note("the telemetry subscriptions", read_subscriptions());
    return std::move(facts_);
  }

 private:
  void note(std::string_view what, const Status& status) {
    if (!status) facts_.unread.push_back(fmt::format("{}: {}", what, status.error().message));
  }

  Status read_brokers() {
    std::vector<int32_t> ids;
    std::vector<ConfigResource> resources;
    for (const auto& [id, broker] : cluster_.brokers()) {
      ids.push_back(id.value);
      resources.push_back({ConfigKind::kBroker, std::to_string(id.value)});
    }
    TRY_ASSIGN(const auto described, describe_configs(cluster_, resources));
    for (size_t i = 0; i < described.size(); ++i) {
      if (described[i].error)
        note(fmt::format("the configuration of broker {}", ids[i]), std::unexpected(*described[i].error));
      else
        add_broker(ids[i], described[i].entries);
    }
    return {};
  }

  void add_broker(int32_t id, const std::vector<ConfigEntry>& entries) {
    BrokerFacts broker{.id = id};
    config::Properties settings;
    for (const ConfigEntry& entry : entries) {
      // A broker's dynamic value hides the one in its file. Throttle rates are no keys of a file.
      const bool is_file_key =
          config::find(config::broker_keys(), entry.name) || entry.name.starts_with("listener.name.");
      const bool dynamic = entry.source == config::Source::kDynamicBroker && is_file_key;
      if (!dynamic && entry.source != config::Source::kStaticBroker) continue;
      if (dynamic) broker.dynamic_keys.push_back(entry.name);
      if (entry.value) settings[entry.name] = *entry.value;
      if (entry.name == "remote.log.storage.system.enable")
        broker.tiers = config::parse_boolean(entry.value.value_or("")) == true;
      if (entry.name.ends_with("ssl.client.auth") &&
          !equal_ignoring_case(entry.value.value_or("none"), "none"))
        broker.verifies_clients = true;
    }
    broker.gets_moldau_defaults =
        std::ranges::find(entries, kDefaultsKey, &ConfigEntry::name) == entries.end();
    // During a migration to KRaft, the bootstrap server may have moved already.
    if (settings.contains("zookeeper.connect") && !settings.contains("process.roles"))
      facts_.uses_zookeeper = true;
    broker.config = check_settings_(std::move(settings));
    facts_.brokers.push_back(std::move(broker));
  }

  Status read_tiered_topics() {
    TRY_ASSIGN(const auto topics, all_topics(cluster_));
    std::vector<ConfigResource> batch;
    for (size_t i = 0; i < topics.size(); ++i) {
      batch.push_back({ConfigKind::kTopic, topics[i].name});
      if (batch.size() < kMaxTopicsPerRead && i + 1 < topics.size()) continue;
      TRY(add_tiered_topics(batch));
      batch.clear();
    }
    return {};
  }

  Status add_tiered_topics(const std::vector<ConfigResource>& topics) {
    TRY_ASSIGN(const auto described, describe_configs(cluster_, topics));
    for (size_t i = 0; i < described.size(); ++i) {
      const std::optional<Error>& error = described[i].error;
      if (error && error->code != ErrorCode::kUnknownTopicOrPartition) return std::unexpected(*error);
      for (const ConfigEntry& entry : described[i].entries)
        if (entry.name == "remote.storage.enable" && config::parse_boolean(entry.value.value_or("")) == true)
          facts_.tiered_topics.push_back(topics[i].name);
    }
    return {};
  }

  Status read_subscriptions() {
    TRY_ASSIGN(const auto resources, list_config_resources(cluster_, {ConfigKind::kClientMetrics}));
    for (const ConfigResource& resource : resources) facts_.telemetry_subscriptions.push_back(resource.name);
    std::ranges::sort(facts_.telemetry_subscriptions);
    return {};
  }

  Cluster& cluster_;
  const SettingsCheck& check_settings_;
  std::set<std::string_view> apis_;
  MigrationFacts facts_;
};

}  // namespace

Result<MigrationFacts> read_migration_facts(Cluster& cluster, const SettingsCheck& check_settings) {
  return FactReader(cluster, check_settings).read();
}

}  // namespace moldau::cli
