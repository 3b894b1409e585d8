// The pause of retention and compaction that follows a recovery of the metadata. See docs/runbooks/lost-quorum.md.
#pragma once
#include <string_view>

#include "config/value.h"
#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr std::string_view kCleanupPaused = "log.cleanup.paused";

// A topic that such an image lacks may return with the next recovery.
inline bool pauses_cleanup(const ClusterImage& image) {
  const std::string* value = image.config(ConfigType::kBroker, "", kCleanupPaused);
  return value && config::parse_boolean(*value).value_or(false);
}

}  // namespace moldau
