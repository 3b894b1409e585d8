// AbortedBounds: what a read_committed fetch can know about a segment's transaction index without reading it. Pure.
#pragma once
#include <algorithm>
#include <optional>
#include <span>

#include "base/crc32c.h"
#include "log/state/index_entries.h"

namespace moldau {

class AbortedBounds {
 public:
  static AbortedBounds of(std::span<const TxnEntry> entries) {
    AbortedBounds bounds;
    for (const TxnEntry& entry : entries) bounds.add(entry.txn);
    return bounds;
  }

  void add(const AbortedTransaction& txn) {
    min_first_offset_ = std::min(min_first_offset_.value_or(txn.first_offset), txn.first_offset);
    max_stable_offset_ = std::max(max_stable_offset_, txn.last_stable_offset);
    uint8_t bytes[TxnEntry::kSize];
    TxnEntry{txn}.store(bytes);
    sum_ = crc32c_extend(sum_, bytes);
  }
  uint32_t sum() const { return sum_; }  // the checksum that the index must have

  // False: every aborted transaction of the index begins at or above `offset`.
  bool may_begin_below(Offset offset) const { return !min_first_offset_ || *min_first_offset_ < offset; }
  // True: the aborted transactions of all later segments begin at or above `offset`.
  bool is_stable_below(Offset offset) const { return max_stable_offset_ >= offset; }

 private:
  std::optional<Offset> min_first_offset_;
  Offset max_stable_offset_{-1};
  uint32_t sum_ = 0;
};

}  // namespace moldau
