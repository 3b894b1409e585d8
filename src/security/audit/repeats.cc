#include "security/audit/repeats.h"

#include <utility>

namespace moldau::audit {

bool Repeats::absorb(const Event& event) {
  Key key{event.kind,     event.actor,  event.action,
          event.resource, event.result, event.likeness.empty() ? event.details : event.likeness};
  if (const auto known = seen_.find(key); known != seen_.end()) {
    ++known->second.count;
    known->second.details = event.details;
    return true;
  }
  if (seen_.size() < kMaxDifferent) {
    seen_.emplace(std::move(key), event).first->second.count = event.is_routine ? 1 : 0;
    return event.is_routine;
  }
  if (event.has_success()) return false;
  ++unnamed_[event.kind];
  return true;
}

std::vector<Event> Repeats::end_interval() {
  std::vector<Event> events;
  for (auto& [key, event] : std::exchange(seen_, {}))
    if (event.count > 0) events.push_back(std::move(event));
  for (const auto& [kind, count] : std::exchange(unnamed_, {}))
    events.push_back({.kind = kind, .result = "OTHER_FAILURES", .count = count});
  return events;
}

}  // namespace moldau::audit
