#include "controller/healing/settings.h"

#include "config/auto_heal.h"
#include "config/value.h"

namespace moldau::healing {
namespace {

// Most partitions that grow are small, and the throttle bounds the traffic of the others.
constexpr size_t kMaxGrowthMoves = 200;

// A node of another release may have stored a value without checking it.
std::string_view setting(const ClusterImage& image, std::string_view name) {
  const config::Key& key = *config::find(config::broker_keys(), name);
  const std::string* value = image.config(ConfigType::kBroker, "", name);
  if (value && config::validate(key, *value)) return *value;
  return *key.default_value;
}

int64_t number(const ClusterImage& image, std::string_view name) {
  return *config::parse_integer(setting(image, name));
}

}  // namespace

bool is_enabled(const ClusterImage& image) {
  const std::string* value = image.config(ConfigType::kBroker, "", kAutoHealEnable);
  return value && config::parse_boolean(*value).value_or(false);
}

Settings::Settings(const ClusterImage& image)
    : enabled(is_enabled(image)),
      balances(*config::parse_boolean(setting(image, "auto.heal.balance.enable"))),
      balance_min_bytes(number(image, "auto.heal.balance.min.bytes")),
      delay(from_ms(number(image, "auto.heal.delay.ms"))),
      disk_percent(number(image, "auto.heal.disk.percent")),
      max_down_brokers(static_cast<size_t>(number(image, "auto.heal.max.down.brokers"))),
      max_moves(static_cast<size_t>(number(image, "auto.heal.max.moves"))),
      max_growth_moves(image.config(ConfigType::kBroker, "", "auto.heal.max.moves") ? max_moves
                                                                                    : kMaxGrowthMoves),
      throttle_rate(number(image, "auto.heal.throttle.rate")) {
  for (const std::string_view text : config::split_list(setting(image, kAutoHealExcludedBrokers)))
    if (const auto id = config::parse_integer(text)) excluded_brokers.insert(*id);
  for (const std::string_view name : config::split_list(setting(image, "auto.heal.excluded.topics")))
    excluded_topics.emplace(name);
}

}  // namespace moldau::healing
