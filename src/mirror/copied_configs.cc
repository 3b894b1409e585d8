#include "mirror/copied_configs.h"

#include <algorithm>

#include "config/keys.h"
#include "config/value.h"

namespace moldau::mirror {
namespace {

constexpr const char* kTimestampDifference =
    "message.timestamp.difference.max.ms";  // KIP-937 replaced it by the next two
constexpr const char* kTimestampBefore = "message.timestamp.before.max.ms";
constexpr const char* kTimestampAfter = "message.timestamp.after.max.ms";

}  // namespace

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

config::Properties copied_configs(config::Properties of_source) {
  if (of_source.erase(std::string(kSourcePauseKey)) > 0) of_source["cleanup.policy"] = "";
  if (const auto both = of_source.extract(kTimestampDifference)) {
    for (const char* key : {kTimestampBefore, kTimestampAfter})
      if (config::parse_integer(of_source[key]).value_or(INT64_MAX) == INT64_MAX)
        of_source[key] = both.mapped();
  }
  const std::vector<std::string_view> keys = source_config_keys();
  std::erase_if(of_source, [&](const auto& entry) {
    if (std::ranges::find(keys, entry.first) == keys.end()) return true;
    // Kafka 4.0 raised its minimum.
    return entry.first == "segment.bytes" &&
           !config::validate(*config::find(config::topic_keys(), entry.first), entry.second);
  });
  return of_source;
}

}  // namespace moldau::mirror
