// Backoff: how long to wait before the next attempt. The caller counts its failures.
#pragma once
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>

#include "base/time.h"

namespace moldau {

struct Backoff {
  Duration first;       // doubles with each earlier failure
  Duration longest;     // no delay exceeds it
  double jitter = 0.2;  // the share by which a delay varies each way, so that nodes do not retry together

  // The nanoseconds of `now` supply the jitter, so that pure code can use it and a seed replays it.
  Duration delay(int64_t earlier_failures, Instant now) const {
    const uint64_t mixed = static_cast<uint64_t>(now.time_since_epoch().count()) * 0x9E3779B97F4A7C15ULL;
    const double spread = std::ldexp(static_cast<double>(mixed), -63) - 1;
    const auto limit = static_cast<double>(longest.count());
    const double doubled = std::ldexp(static_cast<double>(first.count()),
                                      static_cast<int>(std::clamp<int64_t>(earlier_failures, 0, 64)));
    const double varied = std::min(doubled, limit) * std::max(0.0, 1 + (spread * jitter));
    return varied < limit ? Duration(static_cast<int64_t>(varied)) : longest;
  }

  // Nullopt: the attempt would not begin before the deadline.
  std::optional<Duration> delay_before(Instant deadline, int64_t earlier_failures, Instant now) const {
    const Duration wait = delay(earlier_failures, now);
    return wait < deadline - now ? std::optional(wait) : std::nullopt;
  }
};

}  // namespace moldau
