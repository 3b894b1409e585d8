// UncommittedBytes: an upper bound of the bytes above a partition's high watermark, in constant space. A waiting fetch reads
// again when the bounds that it was given add up to its min_bytes, so a bound that is too low delays it until its timeout. Pure.
#pragma once
#include <cstdint>
#include <utility>

#include "base/ids.h"

namespace moldau {

class UncommittedBytes {
 public:
  static constexpr int64_t kUnknown = int64_t{1} << 40;  // more than any min_bytes

  // The size of the records below `log_end` is not known.
  void restart(Offset log_end) {
    older_ = kUnknown;
    older_end_ = log_end;
    newer_ = 0;
  }
  void add(int64_t bytes) { newer_ += bytes; }
  int64_t at_most() const { return older_ + newer_; }

  // The high watermark has risen. Returns an upper bound of the bytes that it has passed.
  int64_t commit(Offset high_watermark, Offset log_end) {
    const int64_t bytes = at_most();
    if (high_watermark >= log_end) {
      older_ = newer_ = 0;
      older_end_ = log_end;
    } else if (high_watermark >= older_end_) {
      older_ = std::exchange(newer_, 0);
      older_end_ = log_end;
    }
    return bytes;
  }

 private:
  int64_t older_ = 0, newer_ = 0;  // below and above older_end_
  Offset older_end_{0};
};

}  // namespace moldau
