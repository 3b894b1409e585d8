// SilentLeaders: which leaders owe this broker's fetchers a response. Any thread may call it.
#pragma once
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {

class SilentLeaders {
 public:
  // When the response to a fetcher's oldest unanswered request was due.
  using Due = std::atomic<Instant>;
  static constexpr Instant kNothingDue = Instant::max();

  // Until `due` is destroyed.
  void watch(BrokerId leader, const std::shared_ptr<Due>& due) {
    const std::lock_guard lock(mutex_);
    std::erase_if(fetchers_, [](const auto& fetcher) { return fetcher.second.expired(); });
    fetchers_.emplace(leader, due);
  }

  // Those that are at least a second late.
  std::map<BrokerId, Duration> overdue(Instant now) {
    const std::lock_guard lock(mutex_);
    std::map<BrokerId, Duration> late;
    for (const auto& [leader, watched] : fetchers_) {
      const auto alive = watched.lock();
      const Instant due = alive ? alive->load() : kNothingDue;
      if (due <= now - std::chrono::seconds(1)) late[leader] = std::max(late[leader], now - due);
    }
    return late;
  }

 private:
  std::mutex mutex_;
  std::multimap<BrokerId, std::weak_ptr<Due>> fetchers_;
};

}  // namespace moldau
