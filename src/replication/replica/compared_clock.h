// ComparedClock: a broker's wall clock, checked against those of the other nodes (docs/internals/trusted-logs.md).
// One thread may set it while others read it.
//
// Invariants
//   TwoClocksExpire  data expires only if another node's clock agrees, or there is no other node
//   NoLoneStamps     a record is not stamped with a time that is far from those of all other nodes, at least two
#pragma once
#include <atomic>
#include <cstdint>

#include "base/time.h"

namespace moldau {

class ComparedClock {
 public:
  static constexpr int64_t kToleranceMs = 60'000;

  // Nothing expires until compare() brings a latest clock, or says that there is none.
  void await_comparison() { latest_ = kUnknown; }
  // What the other nodes' clocks show at `now`; -1: there are too few; 0: no news. The monotonic clock carries that forward,
  // so a later jump is noticed at once.
  void compare(Instant now, WallMs earliest, WallMs latest) {
    if (earliest != 0) earliest_ = earliest < 0 ? kNoOther : earliest - monotonic_ms(now);
    if (latest != 0) latest_ = latest < 0 ? kNoOther : latest - monotonic_ms(now);
  }

  // The time by which data expires.
  WallMs expiry_ms(Instant now, WallMs own) const {
    const int64_t latest = latest_;
    if (latest == kNoOther) return own;
    if (latest == kUnknown) return 0;
    const WallMs other = latest + monotonic_ms(now);
    return ms_between(other, own) > kToleranceMs ? other : own;
  }
  // The time that goes into records.
  WallMs stamp_ms(Instant now, WallMs own) const {
    const int64_t earliest = earliest_;
    if (earliest == kNoOther) return own;
    if (const WallMs confirmed = expiry_ms(now, own); confirmed != 0 && confirmed < own) return confirmed;
    const WallMs other = earliest + monotonic_ms(now);
    return ms_between(own, other) > kToleranceMs ? other : own;
  }

 private:
  static constexpr int64_t kNoOther = INT64_MAX, kUnknown = INT64_MIN;
  static int64_t monotonic_ms(Instant now) { return to_ms(now.time_since_epoch()); }

  std::atomic<int64_t> earliest_{kNoOther}, latest_{kNoOther};  // minus the monotonic clock
};

}  // namespace moldau
