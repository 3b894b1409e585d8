// PartitionDefence: what one replica knows about conflicts between its log and the others (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   AccusedLeader   a leader that has met a follower with a better log accepts no record in that leader epoch
//   YieldOnce       a leader that rests on its claim yields to a longer log at most once after each start
#pragma once
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "replication/defence.h"

namespace moldau {

class PartitionDefence {
 public:
  // The log was found, or found missing, at a start.
  void on_start(Offset log_end) {
    may_yield_ = true;
    opened_end_ = log_end;
  }
  // For each state of the partition that the broker applies. `in_sync`: in the ISR of a leader.
  void observe(ConflictStanding standing, bool in_sync, bool leads) {
    standing_ = standing;
    if (in_sync && !leads) may_yield_ = false;
    if (standing == ConflictStanding::kUnsupported) accused_epoch_ = kNoLeaderEpoch;
  }
  ConflictStanding standing() const { return standing_; }

  // ---- as the leader
  void on_lead(LeaderEpoch epoch, Offset log_end) {
    if (last_led_ == kNoLeaderEpoch || epoch.value > last_led_.value + 1) led_from_ = log_end;
    last_led_ = epoch;
  }
  // Followers whose records an unclean election has given up.
  void set_given_up(std::vector<BrokerId> followers) { given_up_ = std::move(followers); }
  bool is_given_up(BrokerId follower) const { return std::ranges::count(given_up_, follower) > 0; }
  struct Diverging {
    bool defends = false;  // it has refused to truncate
    bool is_longer = false;
  };
  // A follower's log diverges. True if that accuses the leader for the first time in this epoch.
  bool on_diverging(LeaderEpoch epoch, Offset log_end, Diverging follower) {
    if (standing_ == ConflictStanding::kUnsupported || is_accused(epoch)) return false;
    if (!follower.defends && !(follower.is_longer && may_yield_ && log_end == opened_end_)) return false;
    may_yield_ = false;
    accused_epoch_ = epoch;
    return true;
  }
  bool is_accused(LeaderEpoch epoch) const { return epoch != kNoLeaderEpoch && epoch == accused_epoch_; }
  // If it led until `epoch` began: how many offsets it appended itself and did not commit. No other leader can have.
  int64_t uncommitted_before(LeaderEpoch epoch, Offset high_watermark, Offset log_end) const {
    if (last_led_ == kNoLeaderEpoch || last_led_.value + 1 != epoch.value) return 0;
    return std::max<int64_t>(log_end - std::max(high_watermark, led_from_), 0);
  }

 private:
  ConflictStanding standing_ = ConflictStanding::kUnsupported;
  bool may_yield_ = false;
  std::vector<BrokerId> given_up_;
  Offset opened_end_{0}, led_from_{0};
  LeaderEpoch last_led_ = kNoLeaderEpoch, accused_epoch_ = kNoLeaderEpoch;
};

}  // namespace moldau
