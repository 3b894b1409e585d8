// PartitionOffsets: the offsets that one group has committed for one topic, by partition.
//
// Neighbouring partitions share a block, which is a sorted vector. That takes fewer allocations and less memory than a tree node for
// each offset. Only existing offsets take space, and a change moves at most one block's entries, whatever the partition numbers are.
//
// Invariant: no block is empty.
#pragma once
#include <map>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "base/uuid.h"

namespace moldau {

struct CommittedOffset {
  int64_t offset = -1;
  int32_t leader_epoch = -1;
  bool copied = false;  // from the source of a mirror
  std::string metadata;
  WallMs committed_ms = -1;
  WallMs expires_ms = -1;  // -1: when the retention says so
  Uuid topic_id;           // of the topic when it was committed; zero: unknown
  Offset record{-1};       // the commit's offset in the log: the later of two commits counts

  bool operator==(const CommittedOffset&) const = default;
};

class PartitionOffsets {
 public:
  // Pairs of partition and offset, in the order of the partitions.
  auto all() const { return blocks_ | std::views::values | std::views::join; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Null if there is none. The pointer is valid until the next change.
  const CommittedOffset* find(int32_t partition) const;

  // Returns whether the partition is new.
  bool put(int32_t partition, CommittedOffset&& offset);
  // Returns whether the partition had an offset.
  bool erase(int32_t partition);

  bool operator==(const PartitionOffsets&) const = default;

 private:
  using Entry = std::pair<int32_t, CommittedOffset>;
  static constexpr int kBlockBits = 4;

  std::map<int32_t, std::vector<Entry>> blocks_;  // by partition >> kBlockBits
  size_t size_ = 0;
};

}  // namespace moldau
