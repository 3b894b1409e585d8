// The fetches that wait for a partition to grow. Owner: the partition's lane.
#pragma once
#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace moldau {

class GrowthListener {
 public:
  virtual ~GrowthListener() = default;
  virtual void on_growth(int64_t bytes) = 0;  // more can be read
  virtual void on_change() = 0;               // of leadership: read again, because there may be an error
};

class GrowthListeners {
 public:
  void add(std::weak_ptr<GrowthListener> listener) {
    // Expired listeners are removed only when the list has doubled.
    if (listeners_.size() >= sweep_at_) {
      std::erase_if(listeners_, [](const auto& each) { return each.expired(); });
      sweep_at_ = std::max(kMinSweep, 2 * listeners_.size());
    }
    listeners_.push_back(std::move(listener));
  }

  void notify_growth(int64_t bytes) {
    if (listeners_.empty()) return;
    std::erase_if(listeners_, [bytes](const std::weak_ptr<GrowthListener>& listener) {
      const auto alive = listener.lock();
      if (alive) alive->on_growth(bytes);
      return !alive;
    });
  }

  // Also removes all listeners.
  void notify_change() {
    for (const auto& listener : std::exchange(listeners_, {}))
      if (const auto alive = listener.lock()) alive->on_change();
  }

 private:
  static constexpr size_t kMinSweep = 16;
  std::vector<std::weak_ptr<GrowthListener>> listeners_;
  size_t sweep_at_ = kMinSweep;
};

}  // namespace moldau
