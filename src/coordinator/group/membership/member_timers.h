// MemberTimers: the deadlines of one shard's groups of one kind, which names them with the enum `Timer`. They are not stored.
//
// A plan sets them before its records are appended, and the append may fail. So a deadline that passes is checked against the
// group before it has any effect.
#pragma once
#include <string>
#include <string_view>

#include "coordinator/common/deadline_queue.h"

namespace moldau {

template <class Timer>
class MemberTimers {
 public:
  struct Key {
    Timer timer;
    std::string group;
    std::string member;
    auto operator<=>(const Key&) const = default;
  };

  void set(Timer timer, std::string_view group, std::string_view member, Instant when) {
    deadlines_.set({timer, std::string(group), std::string(member)}, when);
  }
  void set_if_absent(Timer timer, std::string_view group, std::string_view member, Instant when) {
    const Key key{timer, std::string(group), std::string(member)};
    if (!deadlines_.contains(key)) deadlines_.set(key, when);
  }
  void cancel(Timer timer, std::string_view group, std::string_view member) {
    deadlines_.cancel({timer, std::string(group), std::string(member)});
  }
  void cancel(std::initializer_list<Timer> timers, std::string_view group, std::string_view member) {
    for (const Timer timer : timers) cancel(timer, group, member);
  }

  std::optional<Instant> next() const { return deadlines_.next(); }
  std::optional<Key> take_due(Instant now) { return deadlines_.take_due(now); }

 private:
  DeadlineQueue<Key> deadlines_;
};

}  // namespace moldau
