// FirstUses: which keys have been seen in the present interval. Past kMaxKeys it forgets all, so that it reports too many
// first uses and never too few. Pure.
#pragma once
#include <absl/container/flat_hash_set.h>

#include "base/time.h"

namespace moldau::audit {

class FirstUses {
 public:
  static constexpr size_t kMaxKeys = 1 << 20;

  explicit FirstUses(Duration interval) : interval_(interval) {}

  // Intervals begin at multiples of their length, so all objects agree on them.
  bool is_first(size_t key, Instant now) {
    const int64_t number = now.time_since_epoch() / interval_;
    if (number > number_ || keys_.size() >= kMaxKeys) keys_.clear(), number_ = number;
    return keys_.insert(key).second;
  }
  Instant end_of_interval(Instant now) const { return now - now.time_since_epoch() % interval_ + interval_; }

 private:
  Duration interval_;
  int64_t number_ = 0;
  absl::flat_hash_set<size_t> keys_;
};

}  // namespace moldau::audit
