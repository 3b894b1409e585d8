#include "sim/invariants/replica_shadow.h"

#include <algorithm>
#include <array>

#include "log/state/segment_names.h"
#include "record/batch_walk.h"

namespace moldau::sim {
namespace {

bool is_abort_marker(const PagedBytes& file, const ShadowBatch& batch) {
  std::vector<uint8_t> bytes(static_cast<size_t>(batch.size));
  file.read(batch.position_after - batch.size, bytes);
  const auto marker = end_transaction_marker(BatchHeader(bytes.data()));
  return marker && !marker->commit;
}

}  // namespace

ShadowBatch shadow_of(const BatchHeader& header) {
  const int64_t last_sequence = (int64_t{header.base_sequence()} + header.last_offset_delta()) & 0x7fffffff;
  return {.base = header.base_offset().value,
          .last = header.last_offset().value,
          .epoch = header.leader_epoch().value,
          .crc = header.crc(),
          .producer = header.producer_id().value,
          .producer_epoch = header.producer_epoch().value,
          .last_sequence = header.base_sequence() < 0 ? -1 : static_cast<int32_t>(last_sequence),
          .control = header.is_control(),
          .size = static_cast<int64_t>(header.size()),
          .max_timestamp = header.max_timestamp(),
          .transactional = header.is_transactional()};
}

std::optional<int32_t> ReplicaShadow::tiered_epoch(int64_t offset) const {
  if (offset < log_start_ || offset >= start_) return std::nullopt;
  return tiered_epochs_.epoch_for_offset(Offset(offset)).value_or(LeaderEpoch(-1)).value;
}

void ReplicaShadow::push(const ShadowBatch& batch) {
  if (epochs_.empty() || epochs_.back().epoch != batch.epoch) epochs_.push_back({batch.epoch, batch.base, 0});
  ++epochs_.back().batches;
  batches_.push_back(batch);
}

void ReplicaShadow::pop_back() {
  batches_.pop_back();
  if (--epochs_.back().batches == 0) epochs_.pop_back();
}

void ReplicaShadow::pop_front() {
  batches_.pop_front();
  if (--epochs_.front().batches == 0)
    epochs_.pop_front();
  else
    epochs_.front().first = batches_.front().base;
}

void ReplicaShadow::note_damage(int64_t first, int64_t last) {
  damaged_.emplace_back(first, last);
}

bool ReplicaShadow::is_damaged(int64_t offset) const {
  return std::ranges::any_of(
      damaged_, [&](const auto& range) { return range.first <= offset && offset <= range.second; });
}

int64_t ReplicaShadow::damaged_end() const {
  int64_t end = 0;
  for (const auto& [first, last] : damaged_) end = std::max(end, last + 1);
  return end;
}

void ReplicaShadow::reopen() {
  const int64_t kept = damaged_end();
  while (!batches_.empty() && batches_.back().base >= kept) pop_back();
  if (!batches_.empty()) batches_.back().segment = -1;  // its position is unknown
}

// Of the intact batches from `offset` on that end the file. A known checksum, or the order, exposes a raised base offset.
int64_t ReplicaShadow::position_behind_damage(const PagedBytes& file, int64_t offset) const {
  std::vector<uint8_t> bytes(static_cast<size_t>(file.size()));
  file.read(0, bytes);
  size_t begin = 0;
  int64_t previous_last = -1;
  for (size_t at = 0; at < bytes.size();) {
    const NextBatch next = BatchWalk(Bytes(bytes).subspan(at)).next();
    const bool intact = next.what == BatchFound::kBatch;
    const int64_t base = intact ? next.header().base_offset().value : -1,
                  last = intact ? next.last_offset().value : -1;
    if (base <= previous_last) begin = at;
    const bool has_moved =
        intact && base != offset && base != previous_last + 1 &&
        std::ranges::find(batches_, next.header().crc(), &ShadowBatch::crc) != batches_.end();
    at += intact ? next.size : 1;
    previous_last = last;
    if (last < offset || last >= end_ || has_moved) begin = at;
  }
  return static_cast<int64_t>(begin);
}

void ReplicaShadow::follow_offsets(const Log& log) {
  log_start_ = log.log_start().value;
  start_ = log.local_start().value;
  end_ = log.log_end().value;
  if (log_start_ < start_) tiered_epochs_ = log.leader_epochs();
}

ReplicaShadow::Change ReplicaShadow::follow(const Log& log, const SimFileSystem& disk,
                                            int64_t cleaned_below) {
  Change change;
  const int64_t old_start = start_;
  follow_offsets(log);
  const int64_t log_end = end_;
  while (!batches_.empty() && batches_.back().last >= log_end) pop_back(), change.truncated = true;
  std::erase_if(damaged_, [&](auto& range) {
    range.second = std::min(range.second, log_end - 1);
    return range.second < range.first;
  });
  // A restarted log begins where its last checkpoint says: earlier than before, maybe.
  if (start_ < old_start && damaged_.empty()) batches_.clear(), epochs_.clear();
  if (start_ < old_start && !damaged_.empty())
    start_ = std::min(old_start, log_end), tiered_epochs_ = log.leader_epochs();
  while (!batches_.empty() && batches_.front().last < start_) pop_front();
  change.first_new = batches_.size();
  const int64_t had = batches_.empty() ? -1 : batches_.back().last + 1;
  if (had == log_end || log_end == start_) return change;
  const std::vector<Log::SegmentInfo> segments = log.segments();
  for (size_t i = 0; i < segments.size(); ++i) {
    if (i + 1 < segments.size() && segments[i + 1].base.value <= std::max(start_, had)) continue;
    const Log::SegmentInfo& segment = segments[i];
    const bool is_last_known = !batches_.empty() && batches_.back().segment == segment.base.value &&
                               batches_.back().revision == segment.revision;
    int64_t position = is_last_known ? batches_.back().position_after : 0;
    if (position >= segment.size) continue;
    const std::string path = log.directory() + "/" + offset_file_name(segment.base, kLogSuffix);
    const PagedBytes* bytes = segment.swapping ? disk.content(path + std::string(kSwapSuffix)) : nullptr;
    if (!bytes) bytes = disk.content(path);
    if (!bytes || bytes->size() < segment.size) {
      change.damaged = true;
      return change;
    }
    if (!is_last_known && segment.base.value < damaged_end())
      position = position_behind_damage(*bytes, std::max(start_, had));
    while (position < segment.size) {
      std::array<uint8_t, kBatchHeaderSize> header;
      if (bytes->read(position, header) < header.size()) {
        change.damaged = true;
        return change;
      }
      const BatchHeader batch(header.data());
      position += static_cast<int64_t>(batch.size());
      const int64_t last = batch.last_offset().value;
      if (last < std::max(start_, had)) continue;
      ShadowBatch seen = shadow_of(batch);
      seen.segment = segment.base.value;
      seen.position_after = position;
      seen.revision = segment.revision;
      seen.aborts = seen.control && is_abort_marker(*bytes, seen);
      push(seen);
    }
  }
  change.damaged = log_end > cleaned_below && (batches_.empty() || batches_.back().last + 1 != log_end);
  return change;
}

const ShadowBatch* ReplicaShadow::find(int64_t offset) const {
  const auto at = std::ranges::lower_bound(batches_, offset, {}, &ShadowBatch::last);
  return at != batches_.end() && at->base <= offset ? &*at : nullptr;
}

}  // namespace moldau::sim
