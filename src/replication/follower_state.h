// FollowerState: what a leader knows of one follower, all of it from the follower's fetches.
#pragma once
#include <algorithm>
#include <optional>

#include "base/ids.h"
#include "base/time.h"
#include "replication/broker_view.h"

namespace moldau {

struct FollowerState {
  static constexpr Instant kNever = Instant::min();

  BrokerId id;
  std::optional<BrokerEpoch> broker_epoch = std::nullopt;  // nullopt: it has not fetched yet
  Offset log_end{-1};                                      // as far as it has acknowledged
  Offset fetched_end{-1};                                  // beyond log_end while it syncs
  Offset log_start{-1};
  Offset leader_end_at_fetch{-1};  // the greatest that the leader had when it fetched
  Instant last_fetch = kNever;
  Instant last_caught_up = kNever;  // the latest moment of which it has all that the leader had then
  bool verified =
      false;  // it has fetched in this leader epoch without divergence: its log is a prefix of the leader's
  bool fetched_since_isr_change = false;
  Instant last_progress = kNever;  // it appended records
  // The last sign that it cannot keep up: the controller removed it from the ISR or refused to add it, or it fetched
  // the same records a second time.
  Instant unfit_at = kNever;
  int64_t refusals = 0;  // since the ISR last changed
  // It has fetched all that the leader had at that moment, and is caught up to it once it acknowledges this offset.
  struct Unsynced {
    Offset end;
    Instant moment;
  };
  std::optional<Unsynced> unsynced = std::nullopt;

  bool has_fetched_after(Instant since) const { return std::max(last_fetch, last_caught_up) > since; }

  // At the leader's end, or was so at most `max_lag` ago. Records may come faster than a follower fetches: then it is never at
  // the end, but it has all that was there when it asked the time before.
  bool is_caught_up(Offset leader_end, Instant now, Duration max_lag) const {
    return log_end == leader_end || (last_caught_up != kNever && now - last_caught_up <= max_lag);
  }

  // It is the incarnation that the metadata knows, and neither fenced nor shutting down (KIP-841, KIP-903).
  bool is_eligible(const BrokerView& brokers) const {
    const auto broker = brokers.standing(id);
    if (!broker || broker->fenced || broker->shutting_down || !broker_epoch) return false;
    return *broker_epoch == BrokerEpoch(-1) || *broker_epoch == broker->epoch;
  }

  // The controller keeps a slow broker out of an ISR that has enough members, and at least two.
  bool may_join(const BrokerView& brokers, size_t isr_size, size_t needed) const {
    return is_eligible(brokers) && (isr_size < std::max<size_t>(needed, 2) ||
                                    !brokers.standing(id).value_or(BrokerStanding()).is_slow);
  }

  void on_fetch(Offset offset, Offset acknowledged, Offset start, BrokerEpoch epoch, Offset leader_end,
                Instant now) {
    const auto settle = [&] {
      if (!unsynced || acknowledged < unsynced->end) return;
      last_caught_up = std::max(last_caught_up, unsynced->moment);
      unsynced.reset();
    };
    if (offset < fetched_end) unsynced.reset();
    settle();
    if (!unsynced && offset >= std::min(leader_end, leader_end_at_fetch))
      unsynced = {offset, offset >= leader_end ? now : last_fetch};
    settle();
    if (acknowledged > std::max(log_end, start))
      last_progress = now;  // an empty log has only moved to a new start
    if (offset == fetched_end && offset < leader_end_at_fetch) unfit_at = now;
    log_end = acknowledged;
    fetched_end = offset;
    log_start = start;
    leader_end_at_fetch = std::max(leader_end_at_fetch, leader_end);
    last_fetch = now;
    broker_epoch = epoch;
    verified = fetched_since_isr_change = true;
  }

  // The leader was elected again. A follower that isn't in the ISR can't hold the high watermark up before it fetches.
  void on_new_epoch(Offset leader_end, bool in_sync, Instant now) {
    verified = false;
    unsynced.reset();
    leader_end_at_fetch = leader_end;
    last_fetch = last_caught_up = in_sync ? now : kNever;
  }
};

}  // namespace moldau
