#include "config/defaults.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "config/value.h"

namespace moldau::config {
namespace {

// tools/config_compiler.py reads these lines for the manual.
constexpr std::array kOwnDefaults{
    OwnDefault{"default.replication.factor", "3"},
    OwnDefault{"min.insync.replicas", "2"},
    OwnDefault{"log.flush.interval.messages", "1"},
    OwnDefault{"moldau.deleted.topic.retention.ms", "86400000"},
    OwnDefault{"share.auto.offset.reset", "earliest"},
    OwnDefault{"share.isolation.level", "read_committed"},
    OwnDefault{"group.share.delivery.backoff.ms", "1000"},
    OwnDefault{"errors.deadletterqueue.auto.create.topics.enable", "true"},
    OwnDefault{"errors.deadletterqueue.copy.record.enable", "true"},
};

bool applies(std::string_view key, const BrokerValues& values) {
  if (key == kMinIsr) return values.defaults == Defaults::kMoldau;
  if (key != kDeadLetterCopyKey) return true;
  // With ACLs, a copy could show a job to somebody who may not read its topic.
  const auto authorizer = values.given.find("authorizer.class.name");
  return authorizer == values.given.end() || authorizer->second.empty();
}

std::string dead_letter_topic_of(std::string_view group, const BrokerValues& values) {
  constexpr size_t kLongestName = 249;
  const Key& prefix = *find(broker_keys(), "errors.deadletterqueue.topic.name.prefix");
  std::string name = broker_value(prefix, values).value_or("");
  if (name.empty()) name = prefix.default_value.value_or("");
  for (const char c : group)
    name += std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '_' ? c : '-';
  name.resize(std::min(name.size(), kLongestName));
  return name;
}

}  // namespace

std::span<const OwnDefault> own_defaults() {
  return kOwnDefaults;
}

std::optional<std::string_view> default_in_force(const Key& key, const BrokerValues& values) {
  if (values.defaults == Defaults::kKafka) return key.default_value;
  const auto* own = std::ranges::find(kOwnDefaults, key.name, &OwnDefault::key);
  return own != kOwnDefaults.end() && applies(key.name, values) ? own->value : key.default_value;
}

int32_t topic_min_isr(const std::string* own, const BrokerValues& values) {
  static const Key& key = *find(topic_keys(), kMinIsr);
  const TopicSetting setting = topic_setting(key, own, values);
  if (setting.source == Source::kDefault && values.defaults == Defaults::kMoldau) return kMinIsrByReplicas;
  return static_cast<int32_t>(std::max<int64_t>(parse_integer(setting.value.value_or("")).value_or(1), 1));
}

std::string group_value(std::string_view key, std::string_view group, const std::string* own,
                        const BrokerValues& values) {
  if (!own && key == kDeadLetterTopicKey && values.defaults != Defaults::kKafka)
    return dead_letter_topic_of(group, values);
  return resource_value(*find(group_keys(), key), own, values).value_or("");
}

}  // namespace moldau::config
