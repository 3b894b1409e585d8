// VerifiedRanges: which bytes of a file a reader has found intact within the last minute. Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <vector>

#include "io/recent_writes.h"

namespace moldau::io {

inline constexpr int64_t kMaxReadAheadBytes = 64 << 20;

class VerifiedRanges {
 public:
  bool empty() const { return ranges_.empty(); }
  void note(int64_t from, int64_t to, int64_t now_s) {
    for (Range& range : ranges_)
      if (range.from <= from && from <= range.to && now_s - range.since_s < kMaxTrustedAgeS / 2) {
        range.to = std::max(range.to, to);
        return;
      }
    if (ranges_.size() == kMaxRanges) ranges_.erase(ranges_.begin());
    ranges_.push_back({from, to, now_s});
  }
  bool covers(int64_t from, int64_t to, int64_t now_s) const {
    for (const Range& range : ranges_)
      if (range.from <= from && now_s - range.since_s < kMaxTrustedAgeS) from = std::max(from, range.to);
    return from >= to;
  }
  // Before other bytes are read. The kernel's read-ahead may then load evicted pages of a later range again, unnoticed.
  void on_read_of_others(int64_t from, int64_t to) {
    std::erase_if(ranges_, [&](const Range& range) {
      return range.from > from && range.from < to + kMaxReadAheadBytes;
    });
  }
  void forget_from(int64_t position) {
    std::erase_if(ranges_, [&](const Range& range) { return range.to > position; });
  }

 private:
  static constexpr size_t kMaxRanges = 4;
  struct Range {
    int64_t from, to, since_s;
  };

  std::vector<Range> ranges_;  // the oldest first
};

}  // namespace moldau::io
