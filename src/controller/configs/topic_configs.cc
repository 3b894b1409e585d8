#include "controller/configs/topic_configs.h"

#include "config/defaults.h"
#include "config/value.h"
#include "metadata/quorum_acks.h"

namespace moldau {
namespace {

const std::string* find_in(const TopicConfigs& configs, std::string_view name) {
  const auto it = configs.find(name);
  return it == configs.end() ? nullptr : &it->second;
}

std::optional<int64_t> number_in_force(const TopicConfigs& configs, std::string_view name,
                                       const ControllerOptions& options) {
  const config::Key& key = *config::find(config::topic_keys(), name);
  const auto value = config::topic_setting(key, find_in(configs, name), {options.broker_configs}).value;
  return value ? config::parse_integer(*value) : std::nullopt;
}

int32_t min_isr_of(const std::string* own, const ClusterImage& image, const ControllerOptions& options) {
  return config::topic_min_isr(own, broker_values(image, options));
}

}  // namespace

config::BrokerValues broker_values(const ClusterImage& image, const ControllerOptions& options) {
  return {options.broker_configs, image.configs(ConfigType::kBroker, std::to_string(options.node_id.value)),
          image.configs(ConfigType::kBroker, ""), defaults_in_force(image)};
}

Status validate_topic_configs(const TopicConfigs& configs, const ControllerOptions& options) {
  for (const auto& [name, value] : configs) {
    const config::Key* key = config::find(config::topic_keys(), name);
    if (!key) return invalid_config("Unknown topic config name: " + name);
    TRY(config::validate(*key, value));
  }
  const auto least = number_in_force(configs, "min.compaction.lag.ms", options);
  const auto most = number_in_force(configs, "max.compaction.lag.ms", options);
  if (least && most && *least > *most)
    return invalid_config("conflict topic config setting min.compaction.lag.ms (" + std::to_string(*least) +
                          ") > max.compaction.lag.ms (" + std::to_string(*most) + ")");
  return {};
}

std::vector<config::TopicSetting> settings_in_force(const TopicConfigs& own,
                                                    const PartitionRegistration& first,
                                                    const ClusterImage& image,
                                                    const ControllerOptions& options) {
  const config::BrokerValues values = broker_values(image, options);
  std::vector<config::TopicSetting> all;
  for (const config::Key& key : config::topic_keys())
    if (!key.internal || own.contains(key.name))
      all.push_back(config::topic_setting(key, find_in(own, key.name), values));
  if (min_isr_of(find_in(own, kMinIsr), image, options) == kMinIsrByReplicas)
    std::ranges::find(all, kMinIsr, &config::TopicSetting::key)->value =
        std::to_string(min_isr_for(kMinIsrByReplicas, first));
  return all;
}

Status validate_quorum_acks(const TopicConfigs& configs, const ClusterImage& image,
                            size_t replication_factor) {
  const std::string* text = find_in(configs, kQuorumRequiredAcks);
  if (!text) return {};
  if (image.feature_level(kQuorumAcksFeature) == 0)
    return invalid_config(
        "quorum.required.acks needs the feature quorum.acks.version 1. Once every node runs a release that "
        "has it: moldau "
        "features upgrade --feature quorum.acks.version=1");
  const int64_t value = config::parse_integer(*text).value_or(0);
  if (value == -1 || (value >= 2 && value <= static_cast<int64_t>(replication_factor))) return {};
  return invalid_config("Invalid value " + *text +
                        " for configuration quorum.required.acks: Value must be -1 (off), or " +
                        "from 2 to the replication factor, " + std::to_string(replication_factor));
}

int32_t min_isr_in_force(std::string_view topic, const TopicConfigs& own, const ClusterImage& image,
                         const ControllerOptions& options) {
  return std::max(min_isr_of(find_in(own, kMinIsr), image, options),
                  quorum_required_acks(image, topic, find_in(own, kQuorumRequiredAcks)));
}

int32_t min_isr_in_force(const ClusterImage& image, std::string_view topic,
                         const ControllerOptions& options) {
  return std::max(min_isr_of(image.config(ConfigType::kTopic, topic, kMinIsr), image, options),
                  quorum_required_acks(image, topic));
}

int32_t effective_min_isr(const ClusterImage& image, const TopicImage& topic,
                          const ControllerOptions& options) {
  const int32_t least = min_isr_in_force(image, topic.name, options);
  const PartitionRegistration* first = topic.partition(PartitionId(0));
  return first ? std::min(least, static_cast<int32_t>(first->replicas.size())) : least;
}

bool unclean_election_enabled(const ClusterImage& image, std::string_view topic,
                              const ControllerOptions& options) {
  constexpr std::string_view kName = "unclean.leader.election.enable";
  static const config::Key& key = *config::find(config::topic_keys(), kName);
  const std::string* own = image.config(ConfigType::kTopic, topic, kName);
  const auto value = config::topic_setting(key, own, broker_values(image, options)).value;
  return value && config::parse_boolean(*value).value_or(false);
}

}  // namespace moldau
