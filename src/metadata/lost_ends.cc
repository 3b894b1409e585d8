#include "metadata/lost_ends.h"

#include <fmt/format.h>

#include <sstream>

namespace moldau {

std::string LostEnd::key(const TopicPartition& which) {
  return fmt::format("{}:{}", which.topic_id.text(), which.partition.value);
}

std::string LostEnd::text() const {
  return fmt::format("{} {} {}", end.value, epoch.value, at_ms);
}

std::optional<LostEnd> LostEnd::read(const ClusterImage& image, const TopicPartition& which) {
  const std::string* stored = image.config(kLostEndsResource.type, kLostEndsResource.name, key(which));
  if (!stored) return std::nullopt;
  LostEnd lost{Offset(0), LeaderEpoch(0)};
  if (std::istringstream fields(*stored); fields >> lost.end.value >> lost.epoch.value >> lost.at_ms)
    return lost;
  return std::nullopt;
}

}  // namespace moldau
