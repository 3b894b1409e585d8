#include "cli/apply/spec_reader.h"

#include <fmt/format.h>

#include "cli/apply/yaml_tree.h"
#include "cli/usage/needed_acls.h"
#include "client/registry/built_in.h"
#include "client/topics.h"
#include "config/keys.h"
#include "operations/admin/overview.h"
#include "operations/admin/reassignments.h"

namespace moldau::cli {
namespace {

Status needing(std::string_view operation, Status status) {
  if (!status) status.error() = with_needed_acl(std::move(status.error()), operation);
  return status;
}

class SpecReader {
 public:
  SpecReader(Cluster& cluster, const ClusterSpec& wanted) : cluster_(cluster), wanted_(wanted) {}

  Status add_topics(const std::vector<TopicInfo>& topics) {
    const auto factors = replication_factors(cluster_, topics, {});
    for (const TopicInfo& topic : topics) {
      const ClusterSpec::ResourceName name{ConfigKind::kTopic, topic.name};
      // For an invalid name, the creation has the better message.
      if (topic.error == ErrorCode::kUnknownTopicOrPartition ||
          topic.error == ErrorCode::kInvalidTopicException)
        continue;
      if (topic.error != ErrorCode::kNone) return failure(name, no_topic(topic));
      spec.resources[name] = {
          {}, static_cast<int32_t>(topic.partitions.size()), static_cast<int32_t>(factors.at(topic.name))};
    }
    return {};
  }

  // Of the resources that it has.
  Status add_configs() {
    constexpr size_t kResourcesPerRequest = 500;
    for (auto next = spec.resources.begin(); next != spec.resources.end();) {
      std::vector<ConfigResource> some;
      for (auto at = next; at != spec.resources.end() && some.size() < kResourcesPerRequest; ++at)
        some.push_back({at->first.first, at->first.second});
      TRY_ASSIGN(const auto described, describe_configs(cluster_, some));
      for (const ResourceConfigs& configs : described) {
        auto& [name, resource] = *next++;
        if (configs.error) return failure(name, *configs.error);
        for (const ConfigEntry& entry : configs.entries) add_entry(name, entry, resource);
      }
    }
    return {};
  }

  // The configuration of all brokers inherits from their files, and one broker stands for all.
  Status add_broker_files() {
    if (!spec.resources.contains(kAllBrokers) || cluster_.brokers().empty()) return {};
    TRY_ASSIGN(const io::Endpoint at, cluster_.reachable());
    BrokerId id = cluster_.brokers().begin()->first;
    for (const auto& entry : cluster_.brokers())
      if (entry.second.address == at) id = entry.first;
    const ConfigResource broker{ConfigKind::kBroker, std::to_string(id.value)};
    TRY_ASSIGN(const auto described,
               describe_configs(cluster_, {&broker, 1},
                                {std::vector(std::begin(kDurabilityKeys), std::end(kDurabilityKeys)), true}));
    for (const ConfigEntry& entry : described.front().entries)
      for (const ConfigSynonym& synonym : entry.synonyms)
        if (synonym.value &&
            (synonym.source == config::Source::kStaticBroker || synonym.source == config::Source::kDefault))
          spec.resources[kAllBrokers].inherited.emplace(synonym.name, *synonym.value);
    return {};
  }

  Status add_named_configs() {
    TRY_ASSIGN(const auto resources,
               list_config_resources(cluster_, {ConfigKind::kGroup, ConfigKind::kClientMetrics}));
    for (const auto& [kind, name] : resources) spec.resources[{kind, name}] = {};
    return {};
  }

  Status add_users() {
    TRY_ASSIGN(const Users users, find_users(cluster_, {}));
    for (const auto& [name, credentials] : users) spec.users[name].credentials = credentials;
    return {};
  }

  Status add_acls() {
    TRY_ASSIGN(const AclSet acls, find_acls(cluster_, {AclFilter()}));
    for (const StandardAcl& acl : acls) spec.acls[acl] = {};
    return {};
  }

  Status add_quotas() {
    TRY_ASSIGN(const StoredQuotas quotas, read_quotas(cluster_, {}));
    for (const auto& [entity, values] : quotas) spec.quotas[entity].values = values;
    return {};
  }

  ClusterSpec spec;

 private:
  static config::Source own_source(const ClusterSpec::ResourceName& name) {
    using enum config::Source;
    switch (name.first) {
      case ConfigKind::kTopic: return kTopic;
      case ConfigKind::kGroup: return kGroup;
      case ConfigKind::kClientMetrics: return kClientMetrics;
      default: return name.second.empty() ? kDynamicDefaultBroker : kDynamicBroker;
    }
  }

  static void add_entry(const ClusterSpec::ResourceName& name, const ConfigEntry& entry,
                        ClusterSpec::Resource& resource) {
    if (entry.source == own_source(name))
      resource.config[entry.name] = {entry.value};
    else if (entry.value && config::contains(kDurabilityKeys, entry.name))
      resource.inherited[entry.name] = *entry.value;
  }

  std::unexpected<Error> failure(const ClusterSpec::ResourceName& name, Error error) const {
    error =
        with_needed_acl(std::move(error), name.first == ConfigKind::kTopic ? "Describe and DescribeConfigs"
                                                                           : "DescribeConfigs");
    if (name.second.empty()) error.message.insert(0, resource_text(name));
    if (const auto at = wanted_.resources.find(name); at != wanted_.resources.end())
      error.message = error_at_line(at->second.line, error.message).error().message;
    return std::unexpected(std::move(error));
  }

  Cluster& cluster_;
  const ClusterSpec& wanted_;
};

}  // namespace

Result<ClusterSpec> read_counterpart(Cluster& cluster, const ClusterSpec& wanted, bool prunes) {
  SpecReader reader(cluster, wanted);
  std::vector<std::string> names;
  for (const auto& [name, resource] : wanted.resources) {
    if (name.first == ConfigKind::kTopic)
      names.push_back(name.second);
    else
      reader.spec.resources[name] = {};
  }
  if (!names.empty()) {
    TRY_ASSIGN(const auto topics, named_topics(cluster, names));
    TRY(reader.add_topics(topics));
  }
  TRY(reader.add_configs());
  TRY(reader.add_broker_files());
  if (!wanted.users.empty() || (prunes && wanted.sections.contains("users")))
    TRY(needing("Describe", reader.add_users()));
  if (!wanted.acls.empty() || (prunes && wanted.sections.contains("acls")))
    TRY(needing("Describe", reader.add_acls()));
  if (!wanted.quotas.empty() || (prunes && wanted.sections.contains("quotas")))
    TRY(needing("DescribeConfigs", reader.add_quotas()));
  return std::move(reader.spec);
}

Result<ClusterSpec> read_whole_spec(Cluster& cluster, std::vector<std::string>& warnings) {
  const ClusterSpec no_file;
  SpecReader reader(cluster, no_file);
  TRY_ASSIGN(auto topics, all_topics(cluster));
  std::erase_if(topics, [](const TopicInfo& topic) { return is_made_by_brokers(topic.name); });
  // An empty _schemas in another cluster would keep a mirror from copying this one.
  if (const auto schemas = std::ranges::find(topics, kSchemasTopic, &TopicInfo::name);
      schemas != topics.end() && registry::settings_of_built_in(cluster).is_configured()) {
    topics.erase(schemas);
    warnings.emplace_back(
        "left out the schema registry and its topic: `moldau schema export` prints the schemas");
  }
  TRY(reader.add_topics(topics));
  reader.spec.resources[kAllBrokers] = {};
  TRY_ASSIGN(const auto described, describe_cluster(cluster, "the cluster"));
  for (const auto& broker : described->brokers) {
    if (broker.is_fenced)
      warnings.push_back(
          fmt::format("left out the own configuration of broker {}: it is fenced", broker.broker_id));
    else
      reader.spec.resources[{ConfigKind::kBroker, std::to_string(broker.broker_id)}] = {};
  }
  const Status listed = reader.add_named_configs();
  if (!listed && listed.error().code != ErrorCode::kUnsupportedVersion) TRY(listed);
  if (!listed) warnings.emplace_back("left out groups and client-metrics: this cluster cannot list them");
  TRY(reader.add_configs());
  TRY(reader.add_broker_files());
  TRY(reader.add_users());
  if (const Status acls = reader.add_acls(); !acls && acls.error().code != ErrorCode::kSecurityDisabled)
    TRY(acls);
  TRY(reader.add_quotas());
  return std::move(reader.spec);
}

}  // namespace moldau::cli
