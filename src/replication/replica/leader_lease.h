// LeaderLease: how recent the proof must be that a lane's leaders have no successors (docs/internals/degraded-brokers.md). Pure.
// Owner: the lane.
#pragma once
#include <algorithm>
#include <atomic>
#include <optional>

#include "base/time.h"

namespace moldau {

// Messages from before a pause arrive just after it, and prove nothing.
constexpr Duration kMaxMessageDelay = std::chrono::seconds(1);

class LeaderLease {
 public:
  // The controller confirms the leaders until then. Any lane may call this.
  void set_end(Instant end) { end_ = end; }

  // Empty while the controller confirms the leaders. Otherwise a leader needs a follower's fetch from after the result.
  std::optional<Instant> needs_fetch_after(Instant now, Duration max_silence) {
    if (now > last_call_ + max_silence) awake_since_ = now;  // the lane may have been paused
    last_call_ = now;
    if (now <= end_.load()) return std::nullopt;
    return std::max(awake_since_ + kMaxMessageDelay, now - max_silence);
  }

 private:
  std::atomic<Instant> end_{Instant::max()};
  Instant last_call_ = Instant::min();
  Instant awake_since_ = Instant::min();
};

}  // namespace moldau
