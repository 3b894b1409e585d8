// Progress: what the leader of a mirrored partition knows about it.
#pragma once
#include <map>

#include "mirror/topic_mark.h"

namespace moldau::mirror {

struct Progress {
  static constexpr Duration kPatience = std::chrono::seconds(15);

  LeaderEpoch leader_epoch;
  int64_t generation = 0;
  Instant began{};
  // ---- for the controller
  std::string failure{};
  std::optional<Seal> seal{};
  std::optional<Synced> synced{};  // set when the stored time should be replaced
  bool disproves_divergence = false;
  // ---- for operators
  Offset high_watermark{-1};
  std::optional<int64_t> lag{};  // at the last contact
  std::optional<Instant> contact{};
  std::optional<Instant> throttled_until{};  // by the source's quota
  bool is_confirmed = false;                 // the source continues this log
  bool is_unchecked = false;
  int64_t gain_per_second = 0;  // by which the lag shrinks
  int64_t skipped = 0;
  std::string problem{};

  Duration silence(Instant now) const { return now - contact.value_or(began); }
  bool is_throttled(Instant now) const { return throttled_until && now - *throttled_until < kPatience; }
  bool is_connected(Instant now) const {
    return is_confirmed && contact && (silence(now) < kPatience || is_throttled(now));
  }
};

using ProgressMap = std::map<TopicPartition, Progress>;

}  // namespace moldau::mirror
