#include "log/damage/index_judge.h"

#include <algorithm>

namespace moldau {

void IndexJudge::add(const ScannedBatch& batch) {
  const BatchFrame& frame = batch.frame;
  last_ = frame.last_offset;
  max_timestamp_ = std::max(max_timestamp_, frame.max_timestamp);
  for (; offset_ < indexes_.offsets.size() && indexes_.offsets[offset_].position <= batch.position;
       ++offset_) {
    const OffsetEntry& entry = indexes_.offsets[offset_];
    if (entry.position != batch.position || indexed_ >= frame.base_offset) lookups_right_ = false;
    indexed_ = base_ + entry.relative_offset;
    if (indexed_ < last_) lookups_right_ = false;
  }
  for (; time_ < indexes_.times.size() && base_ + indexes_.times[time_].relative_offset <= last_; ++time_)
    if (indexes_.times[time_].timestamp != frame.max_timestamp) lookups_right_ = false;
  if (frame.magic == kMagic2 && BatchHeader(batch.header).is_transactional()) add_transactional(batch);
}

void IndexJudge::add_transactional(const ScannedBatch& batch) {
  const BatchHeader header(batch.header);
  if (!header.is_control()) {
    if (header.record_count() > 0) open_.try_emplace(header.producer_id(), header.base_offset());
    return;
  }
  const auto open = open_.extract(header.producer_id());
  if (!open || !batch.marker || batch.marker->commit) return;
  const std::vector<TxnEntry>& txns = indexes_.txns;
  while (txn_ < txns.size() && txns[txn_].txn.last_offset < last_) ++txn_;
  if (txn_ == txns.size() || txns[txn_].txn.last_offset != last_ ||
      txns[txn_].txn.producer_id != open.key() || txns[txn_].txn.first_offset > open.mapped())
    transactions_right_ = false;
}

bool IndexJudge::lookups_are_right(bool closed) const {
  const WallMs indexed_max = indexes_.times.empty() ? -1 : indexes_.times.back().timestamp;
  return lookups_right_ && offset_ == indexes_.offsets.size() && time_ == indexes_.times.size() &&
         indexed_ <= last_ && (!closed || indexed_max == max_timestamp_);
}

// Both fields of the entry must say so: one alone may be damaged itself.
bool IndexJudge::shows_lost_tail(Offset next, Offset end, int64_t size) const {
  const auto in_gap = [&](int32_t relative) { return base_ + relative >= next && base_ + relative < end; };
  const auto& [offsets, times, txns] = indexes_;
  return (!offsets.empty() && offsets.back().position >= std::max<int64_t>(size, 1) &&
          in_gap(offsets.back().relative_offset)) ||
         (!times.empty() && times.back().timestamp > std::max<WallMs>(max_timestamp_, 0) &&
          in_gap(times.back().relative_offset));
}

}  // namespace moldau
