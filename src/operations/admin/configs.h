// Configuration of topics, brokers and groups, as DescribeConfigs shows it.
#pragma once
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/cluster.h"
#include "config/alteration.h"
#include "config/source.h"

namespace moldau::client {

enum class ConfigKind : int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32
};

std::string source_name(config::Source source);  // DYNAMIC_TOPIC_CONFIG, as Kafka's tools say

struct ConfigResource {
  ConfigKind kind;
  std::string name;  // a broker: its id; empty: the default of all brokers
};

struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;
  config::Source source = config::Source::kUnknown;
};

struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;  // none: it's a secret, or null
  config::Source source = config::Source::kUnknown;
  bool read_only = false;
  bool sensitive = false;
  std::optional<std::string> documentation;  // these two only with ConfigSelection::details
  std::vector<ConfigSynonym> synonyms;
};

struct ResourceConfigs {
  std::optional<Error> error;
  std::vector<ConfigEntry> entries;  // by name
};

struct ConfigSelection {
  std::optional<std::vector<std::string_view>> keys;  // nullopt: all
  bool details = false;
  bool synonyms = false;  // without the documentation
};

// One answer a resource. What concerns one broker is asked of that broker.
Result<std::vector<ResourceConfigs>> describe_configs(Cluster& cluster,
                                                      std::span<const ConfigResource> resources,
                                                      const ConfigSelection& selection = {});

// Of these brokers at once. Leaves out those that do not respond within `limit`.
std::map<int32_t, ResourceConfigs> describe_brokers(Cluster& cluster, const std::set<int32_t>& brokers,
                                                    const ConfigSelection& selection, Duration limit);
// The resources of these kinds that have a configuration. Older brokers can list only subscriptions.
Result<std::vector<ConfigResource>> list_config_resources(Cluster& cluster,
                                                          const std::vector<ConfigKind>& kinds);

struct ConfigChange {
  std::string key;
  config::Operation operation = config::Operation::kSet;
  std::optional<std::string> value{};
};
struct ResourceChanges {
  ConfigResource resource;
  std::vector<ConfigChange> changes;  // atomic
};
struct ConfigOutcome {
  int16_t error_code = 0;
  std::optional<std::string> error_message{};
  bool is_answered = true;  // false: the resource is a broker that did not respond, and the message says so
};
// One outcome for each resource. What concerns one broker goes to that broker.
Result<std::vector<ConfigOutcome>> alter_configs(Cluster& cluster, std::span<const ResourceChanges> resources,
                                                 bool validate_only);

// `subject` names the resource in an error.
Status alter_config(Cluster& cluster, const ConfigResource& resource, const std::string& subject,
                    std::string_view key, config::Operation operation, std::string_view value);

// A topic's k in force, before the limit of the replication factor. Nullopt: it has no quorum acknowledgements.
std::optional<int64_t> quorum_required_acks(const ResourceConfigs& configs);

// The broker that must be asked about a resource; nullopt: any. Error: the name is no number.
Result<std::optional<BrokerId>> broker_of(const ConfigResource& resource);

}  // namespace moldau::client
