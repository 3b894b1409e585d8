// Entries that a request names more than once. Kafka responds to each, so a small request can ask for the same large group
// or configuration until memory is exhausted. See docs/reference/limits.md.
#pragma once
#include <cstddef>
#include <set>

namespace moldau::api {

// Up to this many repeats in a request get a result of their own, as in Kafka. With more, each entry gets one result.
inline constexpr size_t kMaxRepeats = 8;

// `erase_if(drop)` visits the request's entries in order and removes those for which drop(key) is true. It runs once to
// count, and again if there are too many repeats.
template <class Key, class EraseIf>
void drop_excess_repeats(const EraseIf& erase_if) {
  std::set<Key> seen;
  size_t repeats = 0;
  erase_if([&](const Key& key) {
    repeats += seen.insert(key).second ? 0 : 1;
    return false;
  });
  if (repeats > kMaxRepeats) erase_if([&](const Key& key) { return seen.erase(key) == 0; });
}

}  // namespace moldau::api
