// While moldau.registry.version is 1, the built-in schema registry is the only writer of _schemas, and nothing may remove its records.
#pragma once
#include <algorithm>

#include "config/value.h"
#include "metadata/cluster_image.h"
#include "metadata/features.h"
#include "metadata/topic_names.h"

namespace moldau {

inline bool is_registry_on(const ClusterImage& image) {
  return image.feature_level(kRegistryFeature) > 0;
}

inline bool is_owned_by_registry(const ClusterImage& image, std::string_view topic) {
  return topic == kSchemasTopic && is_registry_on(image);
}

inline constexpr std::string_view kOwnedByRegistry =
    "The built-in schema registry owns _schemas. To change the topic, turn the registry off first.";

inline constexpr std::string_view kValidationKeys[] = {"confluent.key.schema.validation",
                                                       "confluent.value.schema.validation"};

inline bool validates_schemas(const ClusterImage& image, std::string_view topic) {
  return std::ranges::any_of(kValidationKeys, [&](std::string_view key) {
    const std::string* value = image.config(ConfigType::kTopic, topic, key);
    return value && config::parse_boolean(*value) == true;
  });
}

// The topic's own values, for as long as the registry owns it.
inline constexpr std::pair<std::string_view, std::string_view> kSchemasTopicConfigs[] = {
    {"cleanup.policy", "compact"},
    {"flush.messages", "1"},
    {"unclean.leader.election.enable", "false"},
};

}  // namespace moldau
