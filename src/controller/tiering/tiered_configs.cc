#include "controller/tiering/tiered_configs.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/tier/skipped_offsets.h"
#include "config/value.h"
#include "metadata/backup/lost_tiering.h"
#include "metadata/peers.h"
#include "metadata/topic_traits.h"

namespace moldau {
namespace {

class TieredSettings {
 public:
  TieredSettings(const TopicConfigs& own, const config::BrokerValues& defaults)
      : own_(own), defaults_(defaults) {}

  std::string text(std::string_view name) const {
    const auto own = own_.find(name);
    return config::topic_setting(*config::find(config::topic_keys(), name),
                                 own == own_.end() ? nullptr : &own->second, defaults_)
        .value.value_or("");
  }
  bool flag(std::string_view name) const { return config::parse_boolean(text(name)) == true; }

  // `unit`: "bytes" or "ms".
  Status check_limits(const std::string& unit) const {
    const std::string total_key = "retention." + unit, local_key = "local." + total_key,
                      lag_key = "remote.copy.lag." + unit;
    const int64_t total = number(total_key);
    const int64_t local = number(local_key) == -2 ? total : number(local_key);
    if (total >= 0 && local == -1)
      return refuse(local_key,
                    fmt::format("Value must not be -1 as {} value is set as {}.", total_key, total));
    if (total >= 0 && local > total)
      return refuse(local_key,
                    fmt::format("Value must not be more than {} property value: {}", total_key, total));
    if (local >= 0 && number(lag_key) > local)
      return refuse(lag_key, fmt::format("Value must not exceed {} (effective value: {})", local_key, local));
    if (local != total && flag("remote.log.copy.disable"))
      return invalid_config(fmt::format(
          "With remote.log.copy.disable=true nothing is uploaded, so {} must be -2 or equal to {}.",
          local_key, total_key));
    return {};
  }

 private:
  int64_t number(std::string_view name) const { return config::parse_integer(text(name)).value_or(-1); }
  Status refuse(std::string_view key, std::string_view why) const {
    return invalid_config(fmt::format("Invalid value {} for configuration {}: {}", number(key), key, why));
  }

  const TopicConfigs& own_;
  config::BrokerValues defaults_;
};

Status check_cluster_tiers(const ClusterImage& image, const ControllerOptions& options) {
  const auto own = config::broker_value(*config::find_broker_key("remote.log.storage.system.enable"),
                                        {options.broker_configs});
  bool enabled = own == "true";
  Status ready;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    const bool has_store = broker.features.contains(kTieredStoreFeature);
    enabled = enabled || has_store;
    if (ready && !has_store && runs_moldau(broker.features))
      ready =
          invalid_config(fmt::format("Broker {} has no tiered storage. Configure its store and restart it, "
                                     "or unregister it if it is gone for good.",
                                     id.value));
  });
  if (!enabled)
    return invalid_config(
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log "
        "storage.");
  return ready;
}

Status check_skipped_offsets(std::string_view topic, const TopicConfigs& configs, const ClusterImage& image) {
  const auto given = configs.find(config::kRemoteSkippedOffsets);
  const std::string* before = image.config(ConfigType::kTopic, topic, config::kRemoteSkippedOffsets);
  if (given == configs.end() || (before && *before == given->second)) return {};
  TRY(config::SkippedOffsets::parse(given->second));
  Status ready;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (!runs_moldau(broker.features))
      ready =
          invalid_config(fmt::format("Broker {} runs Apache Kafka, which lacks {}. Replace it first, or "
                                     "unregister it if it is gone for good.",
                                     id.value, config::kRemoteSkippedOffsets));
  });
  return ready;
}

// A follower may have evicted records that the leader has on its disk. In a compacted topic it cannot read them from the store,
// and would delete them everywhere once it leads.
Status check_compaction_after_tiering(std::string_view name, const TieredSettings& settings,
                                      const ClusterImage& image, const ControllerOptions& options) {
  const TopicImage* topic = image.topic(name);
  if (!topic || !may_have_been_tiered(image, name) || !settings.flag("remote.log.delete.on.disable") ||
      !settings.text("cleanup.policy").contains("compact"))
    return {};
  const config::BrokerValues defaults = broker_values(image, options);
  const auto before =
      config::resource_value(*config::find(config::topic_keys(), "cleanup.policy"),
                             image.config(ConfigType::kTopic, name, "cleanup.policy"), defaults);
  bool has_followers = false;
  topic->partitions.for_each([&](PartitionId /*index*/, const PartitionRegistration& partition) {
    has_followers = has_followers || partition.replicas.size() > 1;
  });
  if (!has_followers || before.value_or("").contains("compact")) return {};
  return invalid_config(
      fmt::format("Followers may still need the remote segments of {0}, which a compacted topic cannot have. "
                  "Wait until retention "
                  "has deleted the records that were uploaded. Then delete the key "
                  "remote.log.delete.on.disable, which ends this "
                  "protection.",
                  name));
}

}  // namespace

Status validate_tiered_configs(std::string_view topic, const TopicConfigs& configs, const ClusterImage& image,
                               const ControllerOptions& options) {
  constexpr std::string_view kEnable = "remote.storage.enable";
  TRY(check_skipped_offsets(topic, configs, image));
  const TieredSettings settings(configs, broker_values(image, options));
  const std::string* before = image.config(ConfigType::kTopic, topic, kEnable);
  const bool was_tiered = before && config::parse_boolean(*before) == true;
  if (!settings.flag(kEnable)) {
    if (!was_tiered || settings.flag("remote.log.delete.on.disable"))
      return check_compaction_after_tiering(topic, settings, image, options);
    return invalid_config(
        "Turning remote.storage.enable off deletes the remote segments, so it needs "
        "remote.log.delete.on.disable=true. To keep them and stop uploading, set "
        "remote.log.copy.disable=true instead.");
  }
  if (!was_tiered && topic_traits(topic).is_system)
    return invalid_config("An internal topic cannot use tiered storage.");
  if (!was_tiered) TRY(check_cluster_tiers(image, options));
  const std::string policy = settings.text("cleanup.policy");
  for (const std::string_view each : config::split_list(policy))
    if (each != "delete")
      return invalid_config(
          "A topic with remote.storage.enable=true needs cleanup.policy=delete or an empty cleanup.policy.");
  TRY(settings.check_limits("bytes"));
  return settings.check_limits("ms");
}

const TopicImage* any_tiered_topic(const ClusterImage& image) {
  const TopicImage* found = nullptr;
  image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    const std::string* enabled = image.config(ConfigType::kTopic, topic.name, "remote.storage.enable");
    if (!found && enabled && config::parse_boolean(*enabled) == true) found = &topic;
  });
  return found;
}

}  // namespace moldau
