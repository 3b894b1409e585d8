// The proof that a broker's leaders have no successors (docs/internals/degraded-brokers.md). No class here reads a clock.
#pragma once
#include <algorithm>
#include <atomic>
#include <optional>

#include "base/time.h"
#include "metadata/degraded_deadline.h"

namespace moldau {

// Messages from before a pause arrive just after it, and prove nothing.
constexpr Duration kMaxMessageDelay = std::chrono::seconds(1);

// HeartbeatLease: what the responses to heartbeats prove. Owner: the control lane.
class HeartbeatLease {
 public:
  HeartbeatLease(Duration interval, Duration session_timeout)
      : max_gap_(std::max(2 * interval, degraded_deadline() / 2)),
        length_(std::min({max_gap_, session_timeout / 2, degraded_deadline() * 4 / 5})) {}

  // Returns the end of the lease, which is before the controller can replace a silent broker.
  Instant on_response(Instant now) {
    // After a gap, a response may be an old one, or arrive before the metadata that replaces a leader.
    if (last_response_ && now > *last_response_ + max_gap_) renews_from_ = now + kMaxMessageDelay;
    last_response_ = now;
    return now >= renews_from_ ? now + length_ : Instant::min();
  }

 private:
  Duration max_gap_;
  Duration length_;
  std::optional<Instant> last_response_;
  Instant renews_from_ = Instant::min();
};

// LeaderLease: how recent a follower's fetch must be for a leader of one lane. Owner: that lane.
class LeaderLease {
 public:
  // The controller confirms the leaders until then. Any lane may call this.
  void set_end(Instant end) { end_ = end; }

  // The lane calls note_awake() this often, so that only a pause leaves a longer gap.
  static Duration awake_interval() { return degraded_deadline() / 4; }
  void note_awake(Instant now) {
    if (now > last_awake_ + 2 * awake_interval()) awake_since_ = now;
    last_awake_ = now;
  }

  // Empty while the controller confirms the leaders. Otherwise a leader needs a follower's fetch from after the result.
  std::optional<Instant> needs_fetch_after(Instant now, Duration max_silence) {
    note_awake(now);
    if (now <= end_.load()) return std::nullopt;
    return std::max(awake_since_ + kMaxMessageDelay, now - max_silence);
  }

 private:
  std::atomic<Instant> end_{Instant::max()};
  Instant last_awake_ = Instant::min();
  Instant awake_since_ = Instant::min();
};

// LinkReturn: how recent a follower's fetch must be for a leader that is cut off. When the network returns, it first delivers
// the fetches from before the cut, although their senders may have had another leader for long. Owner: the partition's lane.
class LinkReturn {
 public:
  // Call it while followers seem to fetch again. The leader needs a fetch from after the result.
  Instant needs_fetch_after(Instant now) {
    returned_at_ = std::min(returned_at_, now);
    return returned_at_ + kMaxMessageDelay;
  }

 private:
  Instant returned_at_ = Instant::max();
};

}  // namespace moldau
