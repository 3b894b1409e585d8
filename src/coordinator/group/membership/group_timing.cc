#include "coordinator/group/membership/group_timing.h"

#include <algorithm>

#include "config/value.h"

namespace moldau::membership {
namespace {

// The bounds may have changed since the value was set. A broker also starts if they contradict each other, which std::clamp forbids.
int32_t bounded(const std::string* configured, const BoundedMs& broker) {
  const auto value = configured ? config::parse_integer(config::trim(*configured)) : std::nullopt;
  if (!value) return broker.value;
  return static_cast<int32_t>(std::min<int64_t>(std::max<int64_t>(*value, broker.min), broker.max));
}

}  // namespace

int32_t GroupTiming::session_timeout_ms(const ClusterImage& image, std::string_view kind,
                                        std::string_view group) const {
  return bounded(image.config(ConfigType::kGroup, group, std::string(kind) + ".session.timeout.ms"),
                 session_timeout);
}

int32_t GroupTiming::heartbeat_interval_ms(const ClusterImage& image, std::string_view kind,
                                           std::string_view group) const {
  return bounded(image.config(ConfigType::kGroup, group, std::string(kind) + ".heartbeat.interval.ms"),
                 heartbeat_interval);
}

int32_t GroupTiming::assignment_interval_ms(const ClusterImage& image, std::string_view kind,
                                            std::string_view group) const {
  const std::string key = std::string(kind) + ".assignment.interval.ms";
  const std::string* value = image.config(ConfigType::kGroup, group, key);
  if (!value) value = image.config(ConfigType::kBroker, std::to_string(broker.value), "group." + key);
  if (!value) value = image.config(ConfigType::kBroker, "", "group." + key);
  return bounded(value, assignment_interval);
}

}  // namespace moldau::membership
