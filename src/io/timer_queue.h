// TimerQueue: a lane's timers, in the order of their times. A timer is one allocation, and neither setting nor cancelling it
// makes a system call.
// Owner: the lane.
#pragma once
#include <boost/intrusive/set.hpp>
#include <memory>
#include <utility>

#include "io/lane.h"

namespace moldau::io {

class TimerQueue {
 public:
  Timer add(Instant when, Task task) {
    auto entry = std::make_unique<Entry>(when, std::move(task));
    entries_.insert(*entry);  // after those with the same time
    return Timer(std::move(entry));
  }

  // Instant::max() if there is no timer.
  Instant next() const { return entries_.empty() ? Instant::max() : entries_.begin()->when; }

  // Runs at most `limit` of the timers that are due at `now`.
  void run_due(Instant now, int limit) {
    for (; limit > 0 && next() <= now; --limit) {
      Entry& entry = *entries_.begin();
      entry.unlink();
      if (Task task = std::exchange(entry.task, nullptr)) task();  // which may destroy the entry
    }
  }

 private:
  using Hook = boost::intrusive::set_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

  struct Entry final : Timer::State, Hook {
    Entry(Instant due, Task work) : when(due), task(std::move(work)) {}
    ~Entry() override { unlink(); }
    bool operator<(const Entry& other) const { return when < other.when; }

    const Instant when;
    Task task;
  };

  boost::intrusive::multiset<Entry, boost::intrusive::constant_time_size<false>> entries_;
};

}  // namespace moldau::io
