// The memory that all reads of records share, because they run inside the broker. Any thread may use it.
//
// A read holds one round of fetches, one page and one small batch: 9 MiB. One at a time also holds a large record, and one its
// decoding: 16 MiB each.
#pragma once
#include <condition_variable>
#include <mutex>

#include "base/time.h"

namespace moldau::console {

class ReadTurn {
 public:
  ReadTurn() {
    std::unique_lock lock(mutex_);
    is_granted_ = ended_.wait_for(lock, kMaxWait, [] { return reads_ < kMaxReads; });
    if (is_granted_) ++reads_;
  }
  ~ReadTurn() {
    const std::lock_guard lock(mutex_);
    if (is_granted_) --reads_;
    ended_.notify_one();
  }
  ReadTurn(const ReadTurn&) = delete;
  ReadTurn& operator=(const ReadTurn&) = delete;

  bool is_granted() const { return is_granted_; }

 private:
  static constexpr int kMaxReads = 3;
  static constexpr Duration kMaxWait = std::chrono::seconds(5);

  static inline std::mutex mutex_;
  static inline std::condition_variable ended_;
  static inline int reads_ = 0;
  bool is_granted_ = false;
};

}  // namespace moldau::console
