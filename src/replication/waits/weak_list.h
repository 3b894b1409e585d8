// WeakList: those who want to hear from a partition, for as long as they exist. Owner: the partition's lane.
#pragma once
#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace moldau {

template <class Listener>
class WeakList {
 public:
  void add(std::weak_ptr<Listener> listener) {
    // Expired listeners are removed only when the list is full.
    if (listeners_.size() == listeners_.capacity()) {
      std::erase_if(listeners_, [](const auto& each) { return each.expired(); });
      listeners_.reserve(2 * listeners_.size());
    }
    listeners_.push_back(std::move(listener));
  }

  // `notify(listener)` returns whether the listener stays. It must not use this list.
  template <class Notify>
  void notify(const Notify& notify) {
    std::erase_if(listeners_, [&](const std::weak_ptr<Listener>& listener) {
      const auto alive = listener.lock();
      return !alive || !notify(*alive);
    });
  }

 private:
  std::vector<std::weak_ptr<Listener>> listeners_;
};

}  // namespace moldau
