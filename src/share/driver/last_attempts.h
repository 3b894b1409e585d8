// LastAttempts: the members that hold a record in its last attempt, on any lane of this broker. They get no second one: a client that
// fetches ahead would take it down with the first. Any lane may call.
#pragma once
#include <functional>
#include <mutex>
#include <set>
#include <utility>

#include "ports/shares.h"

namespace moldau::delivery {

class LastAttempts {
 public:
  // `on_free` runs on the lane that calls end().
  explicit LastAttempts(std::function<void(const ports::ShareMember&)> on_free)
      : on_free_(std::move(on_free)) {}

  bool is_held_by(const ports::ShareMember& member) const {
    const std::scoped_lock lock(mutex_);
    return holders_.contains({member.group, member.id});
  }
  void begin(const ports::ShareMember& member) {
    const std::scoped_lock lock(mutex_);
    holders_.emplace(member.group, member.id);
  }
  void end(const ports::ShareMember& member) {
    {
      const std::scoped_lock lock(mutex_);
      holders_.erase({member.group, member.id});
    }
    on_free_(member);
  }

 private:
  const std::function<void(const ports::ShareMember&)> on_free_;
  mutable std::mutex mutex_;
  std::set<std::pair<std::string, std::string>> holders_;
};

}  // namespace moldau::delivery
