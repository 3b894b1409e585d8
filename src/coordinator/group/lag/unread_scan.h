// Finds, in fetched batches, the first record that a consumer would get from each of some offsets on. A function of values.
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "ports/partitions.h"

namespace moldau {

struct UnreadRecord {
  Offset offset;
  WallMs timestamp = -1;
  bool operator==(const UnreadRecord&) const = default;
};

struct UnreadScan {
  std::vector<UnreadRecord> found;  // for the first of the offsets
  Offset next;                      // the other offsets have no record below this one
};

// `offsets` is sorted. Transaction markers and the records of `aborted` do not count. nullopt: a batch cannot be read.
std::optional<UnreadScan> scan_unread(Bytes batches, std::vector<ports::AbortedRange> aborted,
                                      std::span<const Offset> offsets);

}  // namespace moldau
