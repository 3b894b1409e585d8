// The built-in defaults that differ from Apache Kafka's, which are those of keys.h. See docs/reference/defaults.md.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "config/keys.h"
#include "config/resolution.h"

namespace moldau::config {

inline constexpr std::string_view kDeadLetterTopicKey = "errors.deadletterqueue.topic.name";
inline constexpr std::string_view kDeadLetterCopyKey = "errors.deadletterqueue.copy.record.enable";

struct OwnDefault {
  std::string_view key, value;
};
std::span<const OwnDefault> own_defaults();

// Of a broker's key, or of a key that falls back on none. nullopt: null.
std::optional<std::string_view> default_in_force(const Key& key, const BrokerValues& values);

// A topic's min.insync.replicas, or kMinIsrByReplicas. `own`: what is set for the topic itself, or null.
int32_t topic_min_isr(const std::string* own, const BrokerValues& values);

// As resource_value(). The default of the dead-letter topic has the group's name in it.
std::string group_value(std::string_view key, std::string_view group, const std::string* own,
                        const BrokerValues& values);

}  // namespace moldau::config
