#include "cli/migrate/read_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "cli/client/configs.h"
#include "cli/client/groups.h"
#include "cli/client/topics.h"
#include "config/keys.h"
#include "config/value.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "protocol/messages/list_config_resources.h"

namespace moldau::cli {
namespace {

constexpr size_t kMaxTopicsPerRequest = 500;

Status status_of(std::string_view api, int16_t code, const std::optional<std::string_view>& message = {}) {
  if (code == 0) return {};
  return std::unexpected(answer_error(api, code, message));
}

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
      apis_.insert(static_cast<protocol::ApiKey>(api.api_key));
    facts_.uses_zookeeper = !apis_.contains(protocol::ApiKey::kDescribeQuorum);
    if (facts_.uses_zookeeper) return std::move(facts_);

    note("the brokers' configurations", read_brokers());
    note("the topics' configurations", read_tiered_topics());
    note("the groups", read_groups());
    // A cluster that lacks one of these APIs cannot have what it describes.
    using protocol::ApiKey;
    if (apis_.contains(ApiKey::kDescribeAcls)) note("the ACLs", read_acls());
    if (apis_.contains(ApiKey::kDescribeUserScramCredentials)) note("the SCRAM users", read_scram_users());
    if (apis_.contains(ApiKey::kDescribeClientQuotas)) note("the client quotas", read_quotas());
    if (apis_.contains(ApiKey::kListConfigResources))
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
      const bool dynamic =
          entry.source == config::Source::kDynamicBroker && config::find(config::broker_keys(), entry.name);
      if (!dynamic && entry.source != config::Source::kStaticBroker) continue;
      if (dynamic) broker.dynamic_keys.push_back(entry.name);
      if (entry.name.starts_with("delegation.token.") && entry.name.ends_with(".key"))
        broker.has_token_secret = true;
      if (entry.value) settings[entry.name] = *entry.value;
    }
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
      if (batch.size() < kMaxTopicsPerRequest && i + 1 < topics.size()) continue;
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

  Status read_groups() {
    for (Retry retry(cluster_);;) {
      std::vector<Error> failures;
      TRY_ASSIGN(const auto groups, list_groups(cluster_, failures));
      if (!failures.empty() && retry.again(failures.front().code)) continue;
      for (const ListedGroup& group : groups) facts_.groups.push_back({group.name, group.type, group.state});
      if (!failures.empty()) return std::unexpected(std::move(failures.front()));
      return {};
    }
  }

  Status read_acls() {
    constexpr int8_t kAny = 1;
    TRY_ASSIGN(const auto reply, cluster_.ask(protocol::DescribeAclsRequest{
                                     kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny}));
    if (static_cast<ErrorCode>(reply->error_code) == ErrorCode::kSecurityDisabled) return {};
    for (const auto& resource : reply->resources)
      facts_.acl_resources.push_back(
          {resource.resource_type, resource.pattern_type, std::string(resource.resource_name)});
    std::ranges::sort(facts_.acl_resources, {}, &AclResource::name);
    return status_of("DescribeAcls", reply->error_code, reply->error_message);
  }

  Status read_scram_users() {
    TRY_ASSIGN(const auto reply, cluster_.ask(protocol::DescribeUserScramCredentialsRequest{std::nullopt}));
    for (const auto& result : reply->results) {
      ScramUser user{std::string(result.user), {}};
      for (const auto& credential : result.credential_infos) user.mechanisms.push_back(credential.mechanism);
      if (!user.mechanisms.empty()) facts_.scram_users.push_back(std::move(user));
    }
    std::ranges::sort(facts_.scram_users, {}, &ScramUser::name);
    return status_of("DescribeUserScramCredentials", reply->error_code, reply->error_message);
  }

  Status read_quotas() {
    TRY_ASSIGN(const auto reply, cluster_.ask(protocol::DescribeClientQuotasRequest{}));
    TRY(status_of("DescribeClientQuotas", reply->error_code, reply->error_message));
    if (!reply->entries) return {};
    for (const auto& entry : *reply->entries) {
      std::vector<std::string> parts;
      parts.reserve(entry.entity.size());
      for (const auto& part : entry.entity)
        parts.push_back(fmt::format("{}={}", part.entity_type, part.entity_name.value_or("<default>")));
      facts_.quota_entities.push_back(fmt::format("{}", fmt::join(parts, " ")));
    }
    std::ranges::sort(facts_.quota_entities);
    return {};
  }

  Status read_subscriptions() {
    protocol::ListConfigResourcesRequest request;  // version 0 has no filter, and lists only subscriptions
    request.resource_types = {static_cast<int8_t>(ConfigKind::kClientMetrics)};
    TRY_ASSIGN(const auto reply, cluster_.ask(request));
    for (const auto& resource : reply->config_resources)
      facts_.telemetry_subscriptions.emplace_back(resource.resource_name);
    std::ranges::sort(facts_.telemetry_subscriptions);
    return status_of("ListConfigResources", reply->error_code);
  }

  Cluster& cluster_;
  const SettingsCheck& check_settings_;
  std::set<protocol::ApiKey> apis_;
  MigrationFacts facts_;
};

}  // namespace

Result<MigrationFacts> read_migration_facts(Cluster& cluster, const SettingsCheck& check_settings) {
  return FactReader(cluster, check_settings).read();
}

}  // namespace moldau::cli
