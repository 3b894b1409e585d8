// Kinds of time. A monotonic Instant measures durations; wall time is only ever data (record timestamps,
// retention).
#pragma once
#include <chrono>
#include <cstdint>
#include <limits>

namespace moldau {

using Duration = std::chrono::nanoseconds;

struct MonotonicTime {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<MonotonicTime>;
  static constexpr bool is_steady = true;
};
using Instant = MonotonicTime::time_point;

// The longest duration, about 30 years. Kafka's configuration says "never" with Long.MAX_VALUE ms, which overflows as
// nanoseconds. Nine times this value still fits, so sums and small multiples of durations are safe.
inline constexpr Duration kForever = std::chrono::hours(30 * 365 * 24);

// Every duration that comes from a configuration, a request or a file is converted by one of these. They saturate at
// ±kForever. `./dev check` rejects std::chrono constructors with a variable argument elsewhere.
constexpr Duration from_ms(int64_t ms) {
  constexpr int64_t kMax = kForever / std::chrono::milliseconds(1);
  return std::chrono::milliseconds(ms > kMax ? kMax : ms < -kMax ? -kMax : ms);
}
constexpr Duration from_seconds(double seconds) {
  constexpr auto kMax = static_cast<double>(kForever / std::chrono::seconds(1));
  if (seconds <= -kMax) return -kForever;
  if (!(seconds < kMax)) return kForever;  // NaN too
  return Duration(static_cast<int64_t>(seconds * 1e9));
}
constexpr int64_t to_ms(Duration duration) {
  return duration / std::chrono::milliseconds(1);
}

using WallMs = int64_t;  // milliseconds since the Unix epoch, as records carry them; -1: none

// at + ms and to - from, held at int64's ends: records, files and clients may say any time.
constexpr WallMs wall_after(WallMs at, int64_t ms) {
  WallMs sum = 0;
  if (!__builtin_add_overflow(at, ms, &sum)) return sum;
  return ms < 0 ? std::numeric_limits<WallMs>::min() : std::numeric_limits<WallMs>::max();
}
constexpr int64_t ms_between(WallMs from, WallMs to) {
  int64_t between = 0;
  if (!__builtin_sub_overflow(to, from, &between)) return between;
  return to < from ? std::numeric_limits<int64_t>::min() : std::numeric_limits<int64_t>::max();
}

}  // namespace moldau
