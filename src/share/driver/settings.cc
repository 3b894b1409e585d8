#include "share/driver/settings.h"

#include <algorithm>

#include "config/defaults.h"
#include "config/reset_duration.h"
#include "config/resolution.h"
#include "config/value.h"
#include "ports/configs.h"
#include "ports/partitions.h"

namespace moldau::delivery {

WallMs Settings::initial_timestamp(WallMs now) const {
  if (offset_reset.empty() || offset_reset == "latest") return ports::kLatest;
  // Older releases accepted malformed durations. The earliest offset skips no record.
  const std::optional<Duration> age = config::parse_reset_duration(offset_reset);
  return age && *age < kForever ? std::max<WallMs>(now - to_ms(*age), 0) : ports::kEarliest;
}

SettingsSource::SettingsSource(const config::Properties& given, BrokerId self) : given_(given), self_(self) {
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
}

int32_t SettingsSource::Bounded::value(const std::string* own) const {
  const std::optional<int64_t> number = own ? config::parse_integer(*own) : std::nullopt;
  return number ? static_cast<int32_t>(std::clamp<int64_t>(*number, min, max)) : fallback;
}

Duration SettingsSource::lock_duration(const ClusterImage& image, std::string_view group) const {
  return from_ms(
      lock_duration_ms_.value(image.config(ConfigType::kGroup, group, "share.record.lock.duration.ms")));
}

Settings SettingsSource::resolve(const ClusterImage& image, std::string_view group) const {
  constexpr int16_t kDeadLettersLevel = 2;
  const config::BrokerValues broker = ports::broker_values(given_, image, self_);
  const auto own = [&](std::string_view key) { return image.config(ConfigType::kGroup, group, key); };
  const auto text = [&](std::string_view key) { return config::group_value(key, group, own(key), broker); };
  const auto duration = [&](std::string_view key) {
    return from_ms(std::clamp<int64_t>(config::parse_integer(text(key)).value_or(0), 0, INT32_MAX));
  };
  Settings settings;
  settings.read_committed = text("share.isolation.level") == "read_committed";
  settings.copy_records = text(config::kDeadLetterCopyKey) == "true";
  settings.dead_letter_topic = text(config::kDeadLetterTopicKey);
  settings.offset_reset = text("share.auto.offset.reset");
  // With Moldau's defaults, no broker lacks dead letters, whatever the level is.
  const bool all_know_letters =
      broker.defaults != Defaults::kKafka || image.feature_level(kShareFeature) >= kDeadLettersLevel;
  settings.rules = {.lock_duration = lock_duration(image, group),
                    .delivery_limit = delivery_limit_.value(own("share.delivery.count.limit")),
                    .max_locks = max_locks_.value(own("share.partition.max.record.locks")),
                    .renewals = text("share.renew.acknowledge.enable") != "false",
                    .dead_letters = !settings.dead_letter_topic.empty() && all_know_letters,
                    .backoff = duration("share.delivery.backoff.ms"),
                    .max_backoff = duration("share.delivery.backoff.max.ms")};
  return settings;
}

}  // namespace moldau::delivery
