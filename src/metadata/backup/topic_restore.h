// The mark of a topic that `moldau topic restore` has created and not finished. No replica of such a topic leads or fetches.
// It is stored as a topic configuration that users can neither set nor remove. See docs/internals/tiered-storage.md.
#pragma once
#include <string_view>

#include "metadata/cluster_image.h"
#include "metadata/topic_names.h"

namespace moldau {

inline bool is_restoring(const ClusterImage& image, std::string_view topic) {
  return image.config(ConfigType::kTopic, topic, kRestoringKey) != nullptr;
}

}  // namespace moldau
