// PartitionDefence: what one replica knows about the trust that its log deserves (docs/internals/conflicts.md). Pure.
//
// Invariants
//   DoubtfulLeader  a leader that has met a follower with a better log accepts no record in that leader epoch
//   YieldOnce       a leader that rests on its claim yields to a longer log at most once after each start
#pragma once
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "replication/defence.h"
#include "replication/start/verdict.h"

namespace moldau {

class PartitionDefence {
 public:
  // The log was found, or found missing, at a start.
  void on_start(const ReplicaVerdict& verdict, Offset log_end) {
    restarted_ = may_yield_ = true;
    complete_ = verdict.completeness == Completeness::kComplete;
    opened_end_ = log_end;
    if (verdict.committed > log_end) committed_at_start_ = verdict.committed;
  }
  // For each state of the partition that the broker applies. `in_sync`: in the ISR of a leader.
  void observe(ConflictStanding standing, bool in_sync, bool leads) {
    standing_ = standing;
    if (in_sync) restarted_ = false;
    if (in_sync && !leads) may_yield_ = false;
    if (standing == ConflictStanding::kUnsupported) doubted_epoch_ = kNoLeaderEpoch;
  }
  ConflictStanding standing() const { return standing_; }
  // False if the log and its high watermark may be older than what this replica has acknowledged.
  bool is_current(bool claim_accepted) const { return !restarted_ || (complete_ && claim_accepted); }
  // The start found committed records missing, and the replica has neither regained them nor led since.
  bool lacks_committed(Offset log_end) const {
    return log_end < committed_at_start_ && last_led_ == kNoLeaderEpoch;
  }
  // What it reports to an election as committed. A log that has lost records has lowered its high watermark to its end.
  Offset known_committed(Offset high_watermark) const {
    return restarted_ ? std::max(high_watermark, committed_at_start_) : high_watermark;
  }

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
  // A follower's log diverges. True if that puts the leader in doubt for the first time in this epoch.
  bool on_diverging(LeaderEpoch epoch, Offset log_end, Diverging follower) {
    if (standing_ == ConflictStanding::kUnsupported || is_doubted(epoch)) return false;
    if (!follower.defends && !(follower.is_longer && may_yield_ && log_end == opened_end_)) return false;
    may_yield_ = false;
    doubted_epoch_ = epoch;
    return true;
  }
  bool is_doubted(LeaderEpoch epoch) const { return epoch != kNoLeaderEpoch && epoch == doubted_epoch_; }
  // If it led until `epoch` began: how many offsets it appended itself and did not commit. No other leader can have.
  int64_t uncommitted_before(LeaderEpoch epoch, Offset high_watermark, Offset log_end) const {
    if (last_led_ == kNoLeaderEpoch || last_led_.value + 1 != epoch.value) return 0;
    return std::max<int64_t>(log_end - std::max(high_watermark, led_from_), 0);
  }

 private:
  ConflictStanding standing_ = ConflictStanding::kUnsupported;
  bool restarted_ = false;  // and not in sync since
  bool complete_ = false;
  bool may_yield_ = false;
  std::vector<BrokerId> given_up_;
  Offset committed_at_start_{0};  // 0 unless the log ended below it
  Offset opened_end_{0}, led_from_{0};
  LeaderEpoch last_led_ = kNoLeaderEpoch, doubted_epoch_ = kNoLeaderEpoch;
};

}  // namespace moldau
