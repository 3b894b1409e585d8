// Repeats: counts the events of one interval that a client can repeat at will. Pure.
//
// Invariants
//   CountsAddUp       each event is written at once, or is part of one count at the interval's end
//   SuccessHasAName   only failures lose their fields when too many different ones arrive
#pragma once
#include <map>
#include <tuple>
#include <vector>

#include "security/audit/event.h"

namespace moldau::audit {

class Repeats {
 public:
  static constexpr size_t kMaxDifferent = 500;

  // False: the caller writes it now.
  bool absorb(const Event& event);
  // Each has the details of the last repeat.
  std::vector<Event> end_interval();

 private:
  using Key = std::tuple<Kind, Actor, std::string, std::string, std::string, std::string>;

  std::map<Key, Event> seen_;
  std::map<Kind, int64_t> unnamed_;
};

}  // namespace moldau::audit
