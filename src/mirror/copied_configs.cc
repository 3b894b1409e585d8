#include "mirror/copied_configs.h"

#include <algorithm>
#include <array>

#include "config/keys.h"
#include "config/value.h"

namespace moldau::mirror {
namespace {

constexpr const char* kTimestampDifference =
    "message.timestamp.difference.max.ms";  // KIP-937 replaced it by the next two
constexpr const char* kTimestampBefore = "message.timestamp.before.max.ms";
constexpr const char* kTimestampAfter = "message.timestamp.after.max.ms";

struct VendorValue {
  std::string_view key, theirs, ours;
};
constexpr std::string_view kNever = "9223372036854775807";
// Redpanda's ways to say that something is turned off.
constexpr std::array kVendorValues{VendorValue{"delete.retention.ms", "-1", kNever},
                                   VendorValue{"segment.ms", "-1", kNever},
                                   VendorValue{"cleanup.policy", "none", ""}};

}  // namespace

bool is_valid_here(std::string_view key, std::string_view value) {
  return config::validate(*config::find(config::topic_keys(), key), value).has_value();
}

std::vector<std::string_view> source_config_keys() {
  return {"cleanup.policy",
          "compression.type",
          "delete.retention.ms",
          "max.compaction.lag.ms",
          "max.message.bytes",
          "message.timestamp.type",
          "min.cleanable.dirty.ratio",
          "min.compaction.lag.ms",
          "retention.bytes",
          "retention.ms",
          "segment.bytes",
          "segment.ms",
          kSourcePauseKey,
          kTimestampAfter,
          kTimestampBefore,
          kTimestampDifference};
}

config::Properties copied_configs(config::Properties of_source, const config::Properties& given) {
  if (of_source.erase(std::string(kSourcePauseKey)) > 0) of_source["cleanup.policy"] = "";
  if (const auto both = of_source.extract(kTimestampDifference)) {
    for (const char* key : {kTimestampBefore, kTimestampAfter})
      if (config::parse_integer(of_source[key]).value_or(INT64_MAX) == INT64_MAX)
        of_source[key] = both.mapped();
  }
  const std::vector<std::string_view> keys = source_config_keys();
  config::Properties copied;
  for (auto& [key, value] : of_source) {
    if (std::ranges::find(keys, key) == keys.end()) continue;
    for (const VendorValue& vendor : kVendorValues)
      if (key == vendor.key && value == vendor.theirs) value = vendor.ours;
    const bool is_valid = is_valid_here(key, value);
    if (!is_valid && given.contains(key))
      copied[key] = given.at(key);
    else if (is_valid || key != "segment.bytes")  // Kafka 4.0 raised its minimum
      copied[key] = value;
  }
  return copied;
}

}  // namespace moldau::mirror
