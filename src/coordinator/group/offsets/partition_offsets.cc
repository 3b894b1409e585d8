#include "coordinator/group/offsets/partition_offsets.h"

#include <algorithm>

namespace moldau {

const CommittedOffset* PartitionOffsets::find(int32_t partition) const {
  const auto block = blocks_.find(partition >> kBlockBits);
  if (block == blocks_.end()) return nullptr;
  const auto at = std::ranges::find(block->second, partition, &Entry::first);
  return at == block->second.end() ? nullptr : &at->second;
}

bool PartitionOffsets::put(int32_t partition, CommittedOffset&& offset) {
  std::vector<Entry>& block = blocks_[partition >> kBlockBits];
  const auto at = std::ranges::lower_bound(block, partition, {}, &Entry::first);
  if (at != block.end() && at->first == partition) {
    at->second = std::move(offset);
    return false;
  }
  block.emplace(at, partition, std::move(offset));
  ++size_;
  return true;
}

bool PartitionOffsets::erase(int32_t partition) {
  const auto block = blocks_.find(partition >> kBlockBits);
  if (block == blocks_.end()) return false;
  const auto at = std::ranges::find(block->second, partition, &Entry::first);
  if (at == block->second.end()) return false;
  block->second.erase(at);
  if (block->second.empty()) blocks_.erase(block);
  --size_;
  return true;
}

}  // namespace moldau
