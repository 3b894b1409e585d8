// SilentLeaders: which leaders owe this broker's fetchers a response. Any thread may call it.
#pragma once
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {

class SilentLeaders {
 public:
  static constexpr Instant kNothingDue = Instant::max();
  struct Responses {                        // of one fetcher
    std::atomic<Instant> due{kNothingDue};  // that to its oldest unanswered request
    std::atomic<Instant> latest{Instant::min()};
  };

  // Until `responses` is destroyed.
  void watch(BrokerId leader, const std::shared_ptr<Responses>& responses) {
    const std::lock_guard lock(mutex_);
    std::erase_if(fetchers_, [](const auto& fetcher) { return fetcher.second.expired(); });
    fetchers_.emplace(leader, responses);
  }

  // Those that are at least a second late.
  std::map<BrokerId, Duration> overdue(Instant now) {
    const std::lock_guard lock(mutex_);
    std::map<BrokerId, Duration> late;
    for (const auto& [leader, watched] : fetchers_) {
      const auto alive = watched.lock();
      const Instant due = alive ? alive->due.load() : kNothingDue;
      if (due <= now - std::chrono::seconds(1)) late[leader] = std::max(late[leader], now - due);
    }
    return late;
  }

  // Those that have responded within a second.
  std::set<BrokerId> reached(Instant now) {
    const std::lock_guard lock(mutex_);
    std::set<BrokerId> leaders;
    for (const auto& [leader, watched] : fetchers_)
      if (const auto alive = watched.lock(); alive && alive->latest.load() > now - std::chrono::seconds(1))
        leaders.insert(leader);
    return leaders;
  }

 private:
  std::mutex mutex_;
  std::multimap<BrokerId, std::weak_ptr<Responses>> fetchers_;
};

}  // namespace moldau
