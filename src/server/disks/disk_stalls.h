// DiskStalls: measures for how long a node has been waiting for a disk (docs/internals/degraded-brokers.md). Owner: the control lane.
//
// It counts its own ticks instead of reading the clock, so that a paused process does not blame its disks.
#pragma once
#include <functional>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "io/reserve/reserving_runtime.h"

namespace moldau::server {

class DiskStalls {
 public:
  explicit DiskStalls(io::ReservingRuntime& runtime) : runtime_(runtime) {}

  void start();
  void stop() {
    timer_.cancel();
    hang_up_.cancel();
  }
  void ignore(const std::string& directory);                         // it is offline
  void set_checking(const io::DiskReserve& reserve, bool checking);  // DiskMonitor waits for its check
  // Called after each tick of a stall, and after its end.
  void add_listener(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

  // Requests that wait for the disk hold their clients, so these are disconnected and find the new leaders.
  void on_leaders_moved() { hang_up_later(0); }

  Duration longest() const;  // 0 below a second
  bool holds_requests() const;
  Duration longest_of_lanes() const;
  // Known earlier than the verdict, whose records must not be written to them.
  std::set<std::string> directories() const;
  std::set<size_t> lanes() const;  // those that are stalled
  // For health, as in "the disk of /data has not responded for 12 s". Empty below the deadline.
  std::string describe() const;

 private:
  struct Wait {
    // Returns whether the disk or lane is in use.
    bool tick(bool waits, int64_t progress, Duration elapsed);

    bool was_waiting = false;
    int64_t seen_progress = 0;
    Duration lasts{};
  };
  struct Disk {
    std::shared_ptr<io::DiskReserve> reserve;
    Instant checking_since = Instant::max();
    Wait wait = {};
  };
  void tick(Duration elapsed);
  void hang_up_later(size_t round);
  void hang_up();

  io::ReservingRuntime& runtime_;
  std::vector<Disk> disks_;
  std::vector<Wait> lanes_;
  std::list<std::function<void()>> listeners_;
  bool has_stall_ = false;  // at the last tick
  io::Timer timer_, hang_up_;
};

}  // namespace moldau::server
