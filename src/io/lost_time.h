// LostTime: adds up the time that a broker has lost in stalls (docs/internals/degraded-brokers.md). Pure.
//
// Invariants
//   CountedOnce  no moment belongs to two stalls, so a pause that also delays a sync is one stall
#pragma once
#include <algorithm>

#include "base/time.h"

namespace moldau::io {

class LostTime {
 public:
  struct Totals {
    Duration paused{}, appends{}, syncs{};
    int64_t stalls = 0;
  };
  using Cause = Duration Totals::*;

  // True if it was a stall.
  bool add(Cause cause, Instant from, Instant to, Duration threshold) {
    from = std::max(from, counted_until_);
    if (to <= from || to - from < threshold) return false;
    totals_.*cause += to - from;
    ++totals_.stalls;
    counted_until_ = to;
    return true;
  }
  const Totals& totals() const { return totals_; }

 private:
  Totals totals_;
  Instant counted_until_ = Instant::min();
};

}  // namespace moldau::io
