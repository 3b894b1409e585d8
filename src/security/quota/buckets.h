// Buckets: a meter for each name that clients use, in bounded memory.
//
// Invariants
//
//   B1  names and meters take at most about `max_bytes`. Beyond that, the least recently used bucket is forgotten
//
//   B2  expire() removes every bucket whose `idle_at` has passed
#pragma once
#include <absl/container/flat_hash_map.h>

#include <list>
#include <string>
#include <string_view>

#include "base/time.h"

namespace moldau::quota {

template <class Meter>
class Buckets {
 public:
  static constexpr size_t kMaxBytes = 16 << 20;
  static constexpr size_t kBucketBytes = 512;  // with the samples of the default windows, without the name

  struct Bucket {
    std::string name;
    Meter meter;
    Instant idle_at;  // set by the caller: from then on the meter is like a new one
  };

  // Valid until the next call.
  Bucket& use(std::string_view name, Instant now) {
    if (const auto at = by_name_.find(name); at != by_name_.end()) {
      buckets_.splice(buckets_.end(), buckets_, at->second);
      return buckets_.back();
    }
    bytes_ += kBucketBytes + name.size();
    while (!buckets_.empty() && (bytes_ > kMaxBytes || buckets_.front().idle_at <= now))
      erase(buckets_.begin());
    buckets_.push_back({std::string(name), {}, now});
    by_name_.emplace(buckets_.back().name, std::prev(buckets_.end()));
    return buckets_.back();
  }

  void expire(Instant now) {
    for (auto at = buckets_.begin(); at != buckets_.end();)
      at = at->idle_at <= now ? erase(at) : std::next(at);
    if (buckets_.empty()) by_name_ = {};
  }

  size_t size() const { return buckets_.size(); }

 private:
  using Position = typename std::list<Bucket>::iterator;

  Position erase(Position at) {
    bytes_ -= kBucketBytes + at->name.size();
    by_name_.erase(std::string_view(at->name));
    return buckets_.erase(at);
  }

  std::list<Bucket> buckets_;  // least recently used first
  absl::flat_hash_map<std::string_view, Position> by_name_;
  size_t bytes_ = 0;
};

}  // namespace moldau::quota
