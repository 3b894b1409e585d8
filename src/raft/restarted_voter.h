// RestartedVoter: a voter cannot know whether it has started from an earlier copy of its disk, and so has forgotten what it
// acknowledged. Until it has caught up, it therefore waits like a FreshVoter, but only for a bounded time: the quorum must survive a
// restart beside a dead voter. Pure; owned by Quorum.
//
// Invariant
//   PresentLogsCount  it waits once for the other voters' log ends, and then gives the longest log two more waits to win. That voter
//                     may have restarted later
#pragma once
#include <algorithm>
#include <map>

#include "base/simulation_hooks.h"
#include "raft/fresh_voter.h"

namespace moldau {

class RestartedVoter {
 public:
  RestartedVoter() = default;  // does not wait
  RestartedVoter(size_t others, Instant now, Duration wait)
      : others_(others), hears_until_(now + wait), until_(now + (3 * wait)) {}

  bool waits(Instant now) const { return now < until_; }
  Instant next(Instant now) const {
    if (!waits(now)) return Instant::max();
    return now < hears_until_ ? hears_until_ : until_;
  }
  // True if it was the last voter that is missing.
  bool hear(BrokerId voter, const OffsetAndEpoch& log_end) {
    return log_ends_.insert_or_assign(voter, log_end).second && log_ends_.size() == others_;
  }
  bool may_elect(const OffsetAndEpoch& log_end, Instant now) const {
    const bool misses_one = log_ends_.size() < others_;
    const bool knows_longer = std::ranges::any_of(
        log_ends_, [&](const auto& other) { return !is_up_to_date(log_end, other.second); });
    if ((misses_one && now < hears_until_) || (knows_longer && waits(now))) return false;
    if (misses_one || knows_longer) reached<"a restarted voter stops waiting">();
    return true;
  }

 private:
  size_t others_ = 0;
  Instant hears_until_ = Instant::min(), until_ = Instant::min();
  std::map<BrokerId, OffsetAndEpoch> log_ends_;
};

}  // namespace moldau
