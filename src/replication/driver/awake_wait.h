// AwakeWait: after a pause, the metadata that replaces a leader needs kMaxMessageDelay to arrive. Time in which the broker is
// paused again does not count. Reads no clock.
#pragma once
#include <optional>

#include "replication/partition/partition.h"

namespace moldau {

class AwakeWait {
 public:
  static constexpr Duration kTick = std::chrono::milliseconds(100);

  // Begins the wait. From then on, call it after each kTick.
  void note_awake(Instant now) {
    if (!awake_at_ || now > *awake_at_ + 3 * kTick) ends_at_ = now + kMaxMessageDelay;
    awake_at_ = now;
  }
  // True if it has not begun, or ends with this call.
  bool finish(Instant now) {
    if (awake_at_) note_awake(now);
    if (now >= ends_at_) awake_at_.reset();
    return !awake_at_;
  }

 private:
  std::optional<Instant> awake_at_;
  Instant ends_at_ = Instant::min();
};

}  // namespace moldau
