// Where the log of a partition ended at its last unclean election. New records get the offsets from there on, so a group that was
// further would skip them. See docs/internals/groups.md.
#pragma once
#include <optional>
#include <string>

#include "base/time.h"
#include "metadata/cluster_image.h"

namespace moldau {

// No node has this id, so no request can change the resource. Its keys are those of LostEnd::key().
inline constexpr ConfigResourceView kLostEndsResource{ConfigType::kBroker, "-5"};

struct LostEnd {
  Offset end;
  LeaderEpoch epoch;  // of the elected leader
  WallMs at_ms = 0;   // by its clock

  static std::string key(const TopicPartition& which);
  std::string text() const;
  static std::optional<LostEnd> read(const ClusterImage& image, const TopicPartition& which);
};

inline bool has_lost_ends(const ClusterImage& image) {
  return image.configs(kLostEndsResource.type, kLostEndsResource.name) != nullptr;
}

}  // namespace moldau
