#include "share/driver/settings.h"

#include <algorithm>

#include "config/reset_duration.h"
#include "config/resolution.h"
#include "config/value.h"
#include "ports/partitions.h"

namespace moldau::delivery {

WallMs Settings::initial_timestamp(WallMs now) const {
  if (offset_reset.empty() || offset_reset == "latest") return ports::kLatest;
  // Older releases accepted malformed durations. The earliest offset skips no record.
  const std::optional<Duration> age = config::parse_reset_duration(offset_reset);
  return age && *age < kForever ? std::max<WallMs>(now - to_ms(*age), 0) : ports::kEarliest;
}

SettingsSource::SettingsSource(const config::Properties& given) {
  const auto number = [&](const std::string& name) {
    const auto text = config::broker_value(*config::find_broker_key("group.share." + name), {given});
    return static_cast<int32_t>(config::parse_integer(text.value_or("")).value_or(0));
  };
  const auto bounded = [&](const std::string& name) {
    return Bounded{number(name), number("min." + name), number("max." + name)};
  };
  lock_duration_ms_ = bounded("record.lock.duration.ms");
  delivery_limit_ = bounded("delivery.count.limit");
  max_locks_ = bounded("partition.max.record.locks");
  backoff_ms_.fallback = number("delivery.backoff.ms");
  max_backoff_ms_.fallback = number("delivery.backoff.max.ms");
}

Settings SettingsSource::resolve(const ClusterImage& image, std::string_view group) const {
  constexpr int16_t kDeadLettersLevel = 2;
  const ConfigValues* own = image.configs(ConfigType::kGroup, group);
  const auto text = [&](std::string_view key) {
    const std::string* value = own ? own->find(key) : nullptr;
    return value ? config::trim(*value) : std::string_view();
  };
  const auto number = [&](std::string_view key, const Bounded& broker) {
    const std::optional<int64_t> value = config::parse_integer(text(key));
    return value ? static_cast<int32_t>(std::clamp<int64_t>(*value, broker.min, broker.max))
                 : broker.fallback;
  };
  Settings settings;
  settings.read_committed = text("share.isolation.level") == "read_committed";
  settings.copy_records =
      config::parse_boolean(text("errors.deadletterqueue.copy.record.enable")).value_or(false);
  settings.dead_letter_topic = text("errors.deadletterqueue.topic.name");
  settings.offset_reset = text("share.auto.offset.reset");
  settings.rules = {.lock_duration = from_ms(number("share.record.lock.duration.ms", lock_duration_ms_)),
                    .delivery_limit = number("share.delivery.count.limit", delivery_limit_),
                    .max_locks = number("share.partition.max.record.locks", max_locks_),
                    .renewals = config::parse_boolean(text("share.renew.acknowledge.enable")).value_or(true),
                    .dead_letters = !settings.dead_letter_topic.empty() &&
                                    image.feature_level(kShareFeature) >= kDeadLettersLevel,
                    .backoff = from_ms(number("share.delivery.backoff.ms", backoff_ms_)),
                    .max_backoff = from_ms(number("share.delivery.backoff.max.ms", max_backoff_ms_))};
  return settings;
}

}  // namespace moldau::delivery
