#include "io/lost_time_watch.h"

#include <algorithm>
#include <utility>

namespace moldau::io {
namespace {

constexpr Duration kLongestTick = std::chrono::milliseconds(100);
constexpr Duration kLinger = std::chrono::seconds(4);  // after the last append
constexpr Duration kAfterCatchingUp = std::chrono::seconds(2);

}  // namespace

void LostTimeWatch::set_threshold(Duration threshold) {
  std::unique_lock lock(mutex_);
  const bool was_off = std::exchange(threshold_, threshold) == Duration(0);
  lock.unlock();
  if (was_off) start();
}

LostTimeWatch::Report LostTimeWatch::report() {
  const std::lock_guard lock(mutex_);
  add_pause(p_.control.clock().now());
  return {lost_.totals(), watched_};
}

Instant LostTimeWatch::begin_sync() {
  ++open_syncs_;
  return p_.control.clock().now();
}

void LostTimeWatch::end_sync(Instant began) {
  --open_syncs_;
  const Instant ended = p_.control.clock().now();
  const std::lock_guard lock(mutex_);
  add_pause(ended);
  add_disk_stall(&LostTime::Totals::syncs, began, ended);
}

// Either this sees `is_ticking_` cleared, or tick() sees the append.
void LostTimeWatch::wake() {
  has_appended_ = true;
  if (!is_ticking_.exchange(true)) p_.control.post([this] { start(); });
}

void LostTimeWatch::start() {
  is_ticking_ = true;
  idle_ = {};
  ticked_at_ = p_.control.clock().now();
  std::ranges::fill(calls_, SeenCall{});
  tick();
  if (&p_.admin != &p_.control) p_.admin.post([this] { tick_on_admin_lane(); });
}

void LostTimeWatch::tick() {
  const Instant now = p_.control.clock().now();
  std::unique_lock lock(mutex_);
  add_pause(now);
  if (is_catching_up_.exchange(false)) excused_until_ = now + kAfterCatchingUp;
  const bool is_in_call = sample_calls(now);
  const Duration next = period();
  const bool is_on = next > Duration(0);
  idle_ = has_appended_.exchange(false) || is_in_call ? Duration(0) : idle_ + next;
  const bool goes_on = is_on && idle_ < kLinger;
  awake_at_ = goes_on ? std::optional(now) : std::nullopt;
  // A broker that counts no stalls of its disk must not look better than those that do.
  if (now > excused_until_) watched_ += now - ticked_at_;
  ticked_at_ = now;
  lock.unlock();

  if (goes_on) {
    timer_ = p_.control.after(next, [this] { tick(); });
  } else if (is_on) {
    is_ticking_ = false;
    if (has_appended_) wake();
  }
  if (listener_) listener_();
}

void LostTimeWatch::tick_on_admin_lane() {
  const Instant now = p_.admin.clock().now();
  const std::lock_guard lock(mutex_);
  if (!awake_at_ || threshold_ == Duration(0)) return;
  add_pause(now);
  awake_at_ = std::max(*awake_at_, now);
  admin_timer_ = p_.admin.after(period(), [this] { tick_on_admin_lane(); });
}

// A call counts when it has ended, for as long as the ticks have seen it. Returns whether a lane is in a call.
bool LostTimeWatch::sample_calls(Instant now) {
  bool is_in_call = false;
  for (size_t lane = 0; lane < calls_.size(); ++lane) {
    SeenCall& seen = calls_[lane];
    const uint64_t calls = p_.calls_of(lane);
    if (calls != seen.calls) {
      if (seen.calls % 2 == 1) add_disk_stall(&LostTime::Totals::appends, seen.first, seen.last);
      seen = {calls, now, now};
    }
    seen.last = now;
    is_in_call |= calls % 2 == 1;
  }
  return is_in_call;
}

Duration LostTimeWatch::period() const {
  return std::min(threshold_, kLongestTick);
}

void LostTimeWatch::add_pause(Instant now) {
  if (awake_at_ && threshold_ > Duration(0) &&
      lost_.add(&LostTime::Totals::paused, *awake_at_ + period(), now, threshold_))
    awake_at_ = now;
}

void LostTimeWatch::add_disk_stall(LostTime::Cause cause, Instant from, Instant to) {
  if (threshold_ > Duration(0) && from > excused_until_ && !is_catching_up_)
    lost_.add(cause, from, to, threshold_);
}

}  // namespace moldau::io
