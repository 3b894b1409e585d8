// The meters behind all quotas. Each turns usage over time into a throttle time. `limit` is in units per second and greater
// than 0. The time passed to one meter never goes back.
#pragma once
#include <optional>
#include <vector>

#include "base/time.h"
#include "security/quota/fetch_queue.h"

namespace moldau::quota {

struct Windows {
  int64_t count = 11;                       // quota.window.num
  Duration size = std::chrono::seconds(1);  // quota.window.size.seconds

  Duration span() const;         // of all windows
  double burst_seconds() const;  // of the full windows: an idle client may use this much of its quota at once
  // The time over which a rate is measured, `elapsed` after its first sample. Missing windows count as empty ones.
  double measured_seconds(Duration elapsed) const;
};

// Kafka's Rate (KIP-13): sums over a sliding series of windows.
class Rate {
 public:
  void record(const Windows& windows, double amount, Instant now);
  // The time after which the rate is down to `limit`, if `extra` were recorded too. Zero if it is not above the limit.
  Duration throttle_time(const Windows& windows, double limit, double extra, Instant now);
  double total() const;
  Instant start(Instant now) const { return samples_.empty() ? now : samples_.front().start; }
  void expire(const Windows& windows, Instant now);

 private:
  struct Sample {
    Instant start, last_event;
    double sum = 0;
  };
  std::vector<Sample> samples_;  // oldest first
};

// A Rate that spaces a throttled client's traffic evenly.
//
// With a Rate alone, a client that always has more to send gets a full burst whenever its last burst leaves the windows, and
// nothing in between. Over 30 s it then moves 73 % to 122 % of its quota.
//
// Invariants
//
//   P1  the first throttle time, and all within the same series of windows, are those of a Rate
//
//   P2  from then on usage does not expire, so the total follows limit * time
//
//   P3  pacing ends when the limit changes, or when the client has not been throttled for all windows
//
//   P4  the client never owes more than it used within the windows, and never saves more than they allow
class PacedRate {
 public:
  // Records `amount`, and returns the throttle time.
  Duration record(const Windows& windows, double limit, double amount, Instant now);
  // Records `amount` only if the throttle time is zero. Refused connections take turns.
  Duration try_record(const Windows& windows, double limit, double amount, uint64_t connection, Instant now);
  // Without further calls, the meter is like a new one from then on.
  Instant idle_at(const Windows& windows, Instant now) const;

 private:
  struct Pacing {
    double limit = 0;
    Instant start, end;
    double used = 0;  // since `start`
    FetchQueue refused = {};
  };
  void advance(const Windows& windows, double limit, Instant now);
  Duration throttle_time(const Windows& windows, double limit, double extra, Instant now);
  void pace(const Windows& windows, double limit, Duration throttle, Instant now);
  void add(const Windows& windows, double amount, Instant now);

  Rate rate_;
  std::optional<Pacing> pacing_;
};

// Kafka's TokenBucket (KIP-599). It starts full, and may go into debt.
class TokenBucket {
 public:
  // Call it before the other functions.
  void refill(double limit, double burst_seconds, Instant now);
  void take(double amount) { tokens_ -= amount; }
  // The time until the debt is paid, if `extra` were taken too.
  Duration throttle_time(double limit, double extra = 0) const;
  Duration time_to_fill(double limit, double burst_seconds) const;

 private:
  double tokens_ = 0;
  std::optional<Instant> refilled_;
};

double seconds_of(Duration duration);
// Rounded to milliseconds, and at most what throttle_time_ms can hold. Zero if `seconds` is negative.
Duration throttle_from_seconds(double seconds);

}  // namespace moldau::quota
