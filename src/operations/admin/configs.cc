#include "operations/admin/configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

#include "config/value.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_config_resources.h"

namespace moldau::client {
namespace {

ResourceConfigs read_result(const protocol::DescribeConfigsResponse::DescribeConfigsResult& from) {
  ResourceConfigs out;
  if (from.error_code != 0) out.error = answer_error(from.resource_name, from.error_code, from.error_message);
  for (const auto& config : from.configs) {
    ConfigEntry entry;
    entry.name = std::string(config.name);
    if (config.value) entry.value = std::string(*config.value);
    entry.source = static_cast<config::Source>(config.config_source);
    entry.read_only = config.read_only;
    entry.sensitive = config.is_sensitive;
    entry.documentation = config.documentation;
    for (const auto& synonym : config.synonyms)
      entry.synonyms.push_back({std::string(synonym.name), std::optional<std::string>(synonym.value),
                                static_cast<config::Source>(synonym.source)});
    out.entries.push_back(std::move(entry));
  }
  std::ranges::sort(out.entries, {}, &ConfigEntry::name);
  return out;
}

int64_t integer_config(const ResourceConfigs& configs, std::string_view key) {
  const auto entry = std::ranges::find(configs.entries, key, &ConfigEntry::name);
  return entry == configs.entries.end() ? 0 : config::parse_integer(entry->value.value_or("")).value_or(0);
}

}  // namespace

std::string source_name(config::Source source) {
  switch (source) {
    case config::Source::kTopic: return "DYNAMIC_TOPIC_CONFIG";
    case config::Source::kDynamicBroker: return "DYNAMIC_BROKER_CONFIG";
    case config::Source::kDynamicDefaultBroker: return "DYNAMIC_DEFAULT_BROKER_CONFIG";
    case config::Source::kStaticBroker: return "STATIC_BROKER_CONFIG";
    case config::Source::kDefault: return "DEFAULT_CONFIG";
    case config::Source::kDynamicBrokerLogger: return "DYNAMIC_BROKER_LOGGER_CONFIG";
    case config::Source::kClientMetrics: return "DYNAMIC_CLIENT_METRICS_CONFIG";
    case config::Source::kGroup: return "DYNAMIC_GROUP_CONFIG";
    default: return "UNKNOWN";
  }
}

Result<std::optional<BrokerId>> broker_of(const ConfigResource& resource) {
  const bool of_broker = resource.kind == ConfigKind::kBroker || resource.kind == ConfigKind::kBrokerLogger;
  if (!of_broker || resource.name.empty()) return std::optional<BrokerId>{};
  BrokerId id;
  const char* end = resource.name.data() + resource.name.size();
  const auto number = std::from_chars(resource.name.data(), end, id.value);
  if (number.ec != std::errc() || number.ptr != end)
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("{}: must be a broker id or `default`", resource.name));
  return std::optional(id);
}

Result<std::vector<ResourceConfigs>> describe_configs(Cluster& cluster,
                                                      std::span<const ConfigResource> resources,
                                                      const ConfigSelection& selection) {
  std::vector<ResourceConfigs> out(resources.size());
  if (resources.empty()) return out;
  TRY(cluster.learn_brokers());
  std::map<std::optional<BrokerId>, protocol::DescribeConfigsRequest> requests;
  std::map<std::pair<int8_t, std::string_view>, size_t> index;
  for (size_t i = 0; i < resources.size(); ++i) {
    TRY_ASSIGN(const auto broker, broker_of(resources[i]));
    const auto kind = static_cast<int8_t>(resources[i].kind);
    index[{kind, resources[i].name}] = i;
    auto& request = requests[broker];
    request.resources.push_back({kind, resources[i].name, selection.keys});
    request.include_documentation = selection.details;
    request.include_synonyms = selection.details || selection.synonyms;
  }
  const auto take = [&](const protocol::DescribeConfigsResponse& response) {
    for (const auto& result : response.results) {
      const auto at = index.find({result.resource_type, result.resource_name});
      if (at != index.end()) out[at->second] = read_result(result);
    }
  };
  for (const auto& [broker, request] : requests) {
    if (!broker) {
      TRY_ASSIGN(const auto reply, cluster.ask(request));
      take(reply.message);
      continue;
    }
    auto reply = cluster.ask_broker(*broker, request);
    if (reply)
      take(reply->message);
    else
      for (const auto& resource : request.resources)
        out[index[{resource.resource_type, resource.resource_name}]].error =
            Error{reply.error().code, fmt::format("broker {}: {}", broker->value, reply.error().message)};
  }
  return out;
}

std::map<int32_t, ResourceConfigs> describe_brokers(Cluster& cluster, const std::set<int32_t>& brokers,
                                                    const ConfigSelection& selection, Duration limit) {
  using Request = protocol::DescribeConfigsRequest;
  std::map<int32_t, std::string> names;  // the requests refer to them
  std::vector<Cluster::Ask<Request>> asks;
  for (const int32_t id : brokers) {
    Request request;
    request.include_synonyms = selection.synonyms;
    request.resources.push_back(
        {std::to_underlying(ConfigKind::kBroker), names[id] = std::to_string(id), selection.keys});
    asks.push_back({BrokerId(id), std::move(request)});
  }
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)), Request::kVersions, limit);
  std::map<int32_t, ResourceConfigs> configs;
  for (size_t i = 0; i < replies.size(); ++i)
    if (replies[i] && !replies[i]->message.results.empty())
      configs[asks[i].broker.value] = read_result(replies[i]->message.results.front());
  return configs;
}

Result<std::vector<ConfigResource>> list_config_resources(Cluster& cluster,
                                                          const std::vector<ConfigKind>& kinds) {
  protocol::ListConfigResourcesRequest request;
  for (const ConfigKind kind : kinds) request.resource_types.push_back(std::to_underlying(kind));
  protocol::VersionRange versions = protocol::ListConfigResourcesRequest::kVersions;
  if (kinds != std::vector{ConfigKind::kClientMetrics}) versions.first = 1;
  TRY_ASSIGN(const auto reply, cluster.ask(request, versions));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("the configured groups and subscriptions", reply->error_code));
  std::vector<ConfigResource> resources;
  for (const auto& each : reply->config_resources)
    resources.push_back({ConfigKind{each.resource_type}, std::string(each.resource_name)});
  return resources;
}

Result<std::vector<ConfigOutcome>> alter_configs(Cluster& cluster, std::span<const ResourceChanges> resources,
                                                 bool validate_only) {
  std::map<std::optional<BrokerId>, protocol::IncrementalAlterConfigsRequest> requests;
  std::multimap<std::pair<int8_t, std::string_view>, size_t> places;
  for (size_t i = 0; i < resources.size(); ++i) {
    const auto& [resource, changes] = resources[i];
    TRY_ASSIGN(const auto broker, broker_of(resource));
    requests[broker].validate_only = validate_only;
    auto& entry = requests[broker].resources.emplace_back();
    entry.resource_type = std::to_underlying(resource.kind);
    entry.resource_name = resource.name;
    for (const ConfigChange& change : changes)
      entry.configs.push_back({change.key, std::to_underlying(change.operation), change.value});
    places.emplace(std::pair(entry.resource_type, entry.resource_name), i);
  }
  std::vector<ConfigOutcome> outcomes(resources.size(), {std::to_underlying(ErrorCode::kUnknownServerError)});
  const auto set = [&](const auto& named, const ConfigOutcome& outcome) {
    for (auto [at, end] = places.equal_range({named.resource_type, named.resource_name}); at != end; ++at)
      outcomes[at->second] = outcome;
  };
  for (const auto& [broker, request] : requests) {
    const auto reply = broker ? cluster.ask_broker(*broker, request) : cluster.ask(request);
    if (!reply && !broker) return std::unexpected(reply.error());
    if (reply)
      for (const auto& result : reply->message.responses)
        set(result, {result.error_code, std::optional<std::string>(result.error_message)});
    else
      for (const auto& entry : request.resources)
        set(entry, {std::to_underlying(reply.error().code), reply.error().message, false});
  }
  return outcomes;
}

Status alter_config(Cluster& cluster, const ConfigResource& resource, const std::string& subject,
                    std::string_view key, config::Operation operation, std::string_view value) {
  const ResourceChanges one{resource, {{std::string(key), operation, std::string(value)}}};
  TRY_ASSIGN(const auto outcomes, alter_configs(cluster, std::span(&one, 1), false));
  if (outcomes.front().error_code == 0) return {};
  return std::unexpected(answer_error(subject, outcomes.front().error_code, outcomes.front().error_message));
}

std::optional<int64_t> quorum_required_acks(const ResourceConfigs& configs) {
  const int64_t k = integer_config(configs, "quorum.required.acks");
  if (k <= 0) return std::nullopt;
  return std::max(k, integer_config(configs, "min.insync.replicas"));
}

}  // namespace moldau::client
