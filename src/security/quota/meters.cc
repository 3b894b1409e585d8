#include "security/quota/meters.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace moldau::quota {

double seconds_of(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

Duration throttle_from_seconds(double seconds) {
  if (!(seconds > 0)) return Duration::zero();
  constexpr double kMaxMs = std::numeric_limits<int32_t>::max();
  return from_ms(std::llround(std::min(seconds * 1000, kMaxMs)));
}

Duration Windows::span() const {
  return from_seconds(static_cast<double>(count) * seconds_of(size));
}

double Windows::burst_seconds() const {
  return static_cast<double>(count - 1) * seconds_of(size);
}

double Windows::measured_seconds(Duration elapsed) const {
  const int64_t missing = std::max<int64_t>(count - 1 - elapsed / size, 0);
  return std::max(seconds_of(elapsed) + static_cast<double>(missing) * seconds_of(size), 0.001);
}

void Rate::expire(const Windows& windows, Instant now) {
  const Duration span = windows.span();
  const auto live = [&](const Sample& sample) { return now - sample.last_event < span; };
  samples_.erase(samples_.begin(), std::ranges::find_if(samples_, live));
}

void Rate::record(const Windows& windows, double amount, Instant now) {
  expire(windows, now);
  if (samples_.empty() || now - samples_.back().start >= windows.size) samples_.push_back({now, now});
  samples_.back().sum += amount;
  samples_.back().last_event = now;
}

double Rate::total() const {
  double sum = 0;
  for (const Sample& sample : samples_) sum += sample.sum;
  return sum;
}

Duration Rate::throttle_time(const Windows& windows, double limit, double extra, Instant now) {
  expire(windows, now);
  return throttle_from_seconds((total() + extra) / limit - windows.measured_seconds(now - start(now)));
}

void PacedRate::advance(const Windows& windows, double limit, Instant now) {
  rate_.expire(windows, now);
  if (pacing_ && (pacing_->limit != limit || now >= pacing_->end)) pacing_.reset();  // P3
  if (!pacing_) return;
  const double allowed = limit * windows.measured_seconds(now - pacing_->start);
  const double max_saved = limit * seconds_of(windows.span());
  pacing_->used = std::min(std::max(pacing_->used, allowed - max_saved), allowed + rate_.total());  // P4
}

Duration PacedRate::throttle_time(const Windows& windows, double limit, double extra, Instant now) {
  if (!pacing_) return rate_.throttle_time(windows, limit, extra, now);
  return throttle_from_seconds((pacing_->used + extra) / limit -
                               windows.measured_seconds(now - pacing_->start));
}

void PacedRate::pace(const Windows& windows, double limit, Duration throttle, Instant now) {
  if (!pacing_) pacing_ = Pacing{.limit = limit, .start = rate_.start(now), .used = rate_.total()};
  pacing_->end = now + std::min(throttle, windows.span()) + windows.span();
}

void PacedRate::add(const Windows& windows, double amount, Instant now) {
  rate_.record(windows, amount, now);
  if (pacing_) pacing_->used += amount;
}

Duration PacedRate::record(const Windows& windows, double limit, double amount, Instant now) {
  advance(windows, limit, now);
  add(windows, amount, now);
  const Duration throttle = throttle_time(windows, limit, 0, now);
  if (throttle > Duration::zero()) pace(windows, limit, throttle, now);
  return throttle;
}

Duration PacedRate::try_record(const Windows& windows, double limit, double amount, uint64_t connection,
                               Instant now) {
  advance(windows, limit, now);
  // A paced client may go into debt. Otherwise small amounts would use up the quota before a large one ever fits.
  const bool may_owe = pacing_ && seconds_of(now - pacing_->start) >= windows.burst_seconds();
  // The connections ahead may never return. Less is kept for them than the meter can save, so no quota is lost.
  const double max_kept = limit * seconds_of(windows.span()) / 4;
  const double extra = may_owe ? std::min(pacing_->refused.bytes_ahead(connection, now), max_kept) : amount;
  Duration throttle = throttle_time(windows, limit, extra, now);
  // The client has to return while it is still paced, or an amount far above the burst would never pass.
  throttle = std::min(throttle, std::max(from_seconds(windows.burst_seconds()), windows.size));
  if (may_owe) throttle = std::max(throttle, throttle_time(windows, limit, 0, now));  // the debt
  if (throttle > Duration::zero()) {
    pace(windows, limit, throttle, now);
    pacing_->refused.wait(connection, amount, now + throttle + 2 * windows.size);
  } else {
    add(windows, amount, now);
    if (pacing_) pacing_->refused.remove(connection);
  }
  return throttle;
}

Instant PacedRate::idle_at(const Windows& windows, Instant now) const {
  return std::max(now + windows.span(), pacing_ ? pacing_->end : now);
}

void TokenBucket::refill(double limit, double burst_seconds, Instant now) {
  const double burst = std::min(limit * burst_seconds, std::numeric_limits<double>::max());
  if (!refilled_)
    tokens_ = burst;
  else
    tokens_ = std::min(burst, now > *refilled_ ? tokens_ + limit * seconds_of(now - *refilled_) : tokens_);
  refilled_ = now;
}

Duration TokenBucket::throttle_time(double limit, double extra) const {
  return throttle_from_seconds((extra - tokens_) / limit);
}

Duration TokenBucket::time_to_fill(double limit, double burst_seconds) const {
  return from_seconds(burst_seconds - tokens_ / limit);
}

}  // namespace moldau::quota
