// LostTimeWatch: finds the stalls that delay a broker's producers: pauses of the process, slow file calls on a data lane, and slow
// syncs (docs/internals/degraded-brokers.md). Owner: the control lane; any thread may report appends and syncs.
//
// Invariants
//   OnlyWhileAppending  it has timers only while the broker appends
//   BusyIsNoPause       a pause is a time in which neither the control lane nor the admin lane has run its timer
#pragma once
#include <absl/cleanup/cleanup.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <vector>

#include "io/lane.h"
#include "io/lost_time.h"

namespace moldau::io {

class LostTimeWatch {
 public:
  struct Parts {
    Lane& control;
    Lane& admin;
    size_t lanes;
    std::function<uint64_t(size_t lane)> calls_of;  // odd during a file call
  };
  struct Report {
    LostTime::Totals lost;
    Duration watched{};
  };
  explicit LostTimeWatch(Parts parts) : p_(std::move(parts)), calls_(p_.lanes) {}

  void set_threshold(Duration threshold);  // 0, as at first: it is off
  void set_listener(std::function<void()> listener) { listener_ = std::move(listener); }  // after each tick
  Report report();

  void note_append() {
    if (!has_appended_.load(std::memory_order_relaxed)) wake();
  }
  // A replica copies old records, so the disk is slow for a reason that passes.
  void note_catch_up() { is_catching_up_.store(true, std::memory_order_relaxed); }
  // Around a sync that a request waits for.
  Instant begin_sync();
  void end_sync(Instant began);
  bool has_open_sync() const { return open_syncs_ > 0; }

 private:
  struct SeenCall {
    uint64_t calls = 0;
    Instant first, last;
  };
  void wake();
  void start();
  void tick();
  void tick_on_admin_lane();
  bool sample_calls(Instant now);
  // These need the mutex.
  Duration period() const;
  void add_pause(Instant now);
  void add_disk_stall(LostTime::Cause cause, Instant from, Instant to);

  Parts p_;
  std::atomic<bool> has_appended_{false}, is_catching_up_{false};
  std::atomic<bool> is_ticking_{true};  // also while it is off, so that appends do not start it
  std::atomic<int> open_syncs_{0};
  std::vector<SeenCall> calls_;
  std::function<void()> listener_;
  Instant ticked_at_;
  Duration idle_{}, watched_{};
  Timer timer_, admin_timer_;

  std::mutex mutex_;  // guards the rest
  LostTime lost_;
  Duration threshold_{};
  std::optional<Instant> awake_at_;  // none: no timer runs
  Instant excused_until_ = Instant::min();
};

// Runs a sync that a request waits for. `watch` may be null.
auto watch_sync(LostTimeWatch* watch, const auto& sync) {
  if (!watch) return sync();
  const absl::Cleanup end = [watch, began = watch->begin_sync()] { watch->end_sync(began); };
  return sync();
}

}  // namespace moldau::io
