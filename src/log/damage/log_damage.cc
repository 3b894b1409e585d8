#include "log/damage/log_damage.h"

#include <algorithm>

#include "base/assert.h"

namespace moldau {
namespace {

enum DamageRowKind : int64_t {
  kRangeRow = 1,
  kBadIndexesRow = 2,
  kStaleProducerStateRow = 3,
  kDirtyRow = 4,
  kPresumedRow = 5,
  kFirstSnapshotRow = 7,  // 6 is taken: release 0.4 wrote it
  // With 0, the log is unverified. Otherwise it is short: of that high watermark, or of an unknown offset if kBeyondAnyOffset.
  kStatusRow = 8,
  kReplacementRow = 9
};

}  // namespace

std::vector<DamagedRange> LogDamage::in_segment(Offset segment) const {
  return {std::ranges::lower_bound(ranges_, segment, {}, &DamagedRange::segment),
          std::ranges::upper_bound(ranges_, segment, {}, &DamagedRange::segment)};
}

const DamagedRange* LogDamage::next_from(Offset offset) const {
  const auto found = std::ranges::upper_bound(ranges_, offset, {}, &DamagedRange::end);
  return found == ranges_.end() ? nullptr : &*found;
}

bool LogDamage::contains(Offset offset) const {
  const DamagedRange* range = next_from(offset);
  return range && range->first <= offset;
}

bool LogDamage::can_rebuild_producer_state() const {
  return stale_ && !lacks_first_snapshot_ && std::ranges::none_of(ranges_, [&](const DamagedRange& range) {
           return range.segment >= stale_->from && range.segment < stale_->end;
         });
}

bool LogDamage::needs_local_repair() const {
  return can_rebuild_producer_state() ||
         std::ranges::any_of(ranges_, [&](const DamagedRange& range) { return hides_nothing(range); }) ||
         std::ranges::any_of(bad_indexes_, [&](Offset segment) { return in_segment(segment).empty(); });
}

void LogDamage::suspect(Offset offset) {
  if (suspects_.insert(offset).second && listener_) listener_();
}

void LogDamage::clear_suspects(Offset from, Offset end) {
  std::erase_if(suspects_, [&](Offset offset) { return offset >= from && offset < end; });
}

void LogDamage::set_ranges(Offset segment, const std::vector<DamagedRange>& ranges) {
  if (in_segment(segment) == ranges) return;
  int64_t byte = 0;
  for (const DamagedRange& range : ranges) {
    ASSERT(range.segment == segment && range.first <= range.end && range.begin_byte >= byte,
           "ranges are ordered");
    byte = range.end_byte;
  }
  std::erase_if(ranges_, [&](const DamagedRange& range) { return range.segment == segment; });
  ranges_.insert(std::ranges::lower_bound(ranges_, segment, {}, &DamagedRange::segment), ranges.begin(),
                 ranges.end());
  changed();
}

void LogDamage::set_bad_indexes(Offset segment, bool bad) {
  if (bad ? bad_indexes_.insert(segment).second : bad_indexes_.erase(segment) > 0) changed();
}

void LogDamage::add_stale_producer_state(StaleProducerState stale) {
  if (stale_)
    stale = {std::min(stale.from, stale_->from), std::max(stale.end, stale_->end),
             std::min(stale.transactions, stale_->transactions)};
  if (stale_ == stale) return;
  stale_ = stale;
  changed();
}

void LogDamage::clear_stale_producer_state() {
  if (!stale_) return;
  stale_.reset();
  lacks_first_snapshot_ = false;
  changed();
}

void LogDamage::set_lacks_first_snapshot(bool lacks) {
  if (lacks_first_snapshot_ == lacks) return;
  lacks_first_snapshot_ = lacks;
  changed();
}

void LogDamage::lower_status(LogStatus status, Offset lost_high_watermark) {
  if (status <= status_ && lost_high_watermark <= lost_high_watermark_) return;
  status_ = std::max(status_, status);
  lost_high_watermark_ = std::max(lost_high_watermark_, lost_high_watermark);
  changed();
}

void LogDamage::set_complete() {
  if (status_ == LogStatus::kComplete) return;
  status_ = LogStatus::kComplete;
  lost_high_watermark_ = Offset(0);
  changed();
}

void LogDamage::set_dirty_from(Offset offset) {
  if (dirty_from_ == offset) return;
  dirty_from_ = offset;
  changed();
}

void LogDamage::set_log_start(Offset log_start) {
  log_start_ = log_start;
  if (!ranges_.empty() && ranges_.front().first < log_start) changed();
}

void LogDamage::forget(Offset from, Offset end) {
  const auto goes = [&](Offset segment) { return segment >= from && segment < end; };
  clear_suspects(from, end);
  if (stale_ && stale_->from >= from && stale_->end <= end) clear_stale_producer_state();
  const size_t ranges =
      std::erase_if(ranges_, [&](const DamagedRange& range) { return goes(range.segment); });
  if (ranges + std::erase_if(bad_indexes_, goes) > 0) changed();
}

void LogDamage::changed() {
  if (ranges_.empty() || ranges_.front().first >= presumed_end_) presumed_end_ = Offset(0);
  ++version_;
  if (listener_) listener_();
}

std::vector<DamageRow> LogDamage::rows() const {
  std::vector<DamageRow> rows;
  rows.reserve(ranges_.size() + bad_indexes_.size());
  for (const DamagedRange& range : ranges_)
    rows.push_back({kRangeRow, range.segment.value, range.first.value, range.end.value});
  for (const Offset segment : bad_indexes_) rows.push_back({kBadIndexesRow, segment.value, 0, 0});
  if (stale_)
    rows.push_back(
        {kStaleProducerStateRow, stale_->from.value, stale_->end.value, stale_->transactions.value});
  if (dirty_from_ != kBeyondAnyOffset) rows.push_back({kDirtyRow, dirty_from_.value, 0, 0});
  if (presumed_end_ > Offset(0)) rows.push_back({kPresumedRow, presumed_end_.value, 0, 0});
  if (lacks_first_snapshot_) rows.push_back({kFirstSnapshotRow, 0, 0, 0});
  if (status_ == LogStatus::kUnverified) rows.push_back({kStatusRow, 0, 0, 0});
  if (status_ >= LogStatus::kShort)
    rows.push_back({kStatusRow,
                    (lost_high_watermark_ > Offset(0) ? lost_high_watermark_ : kBeyondAnyOffset).value, 0,
                    0});
  if (status_ == LogStatus::kReplacement) rows.push_back({kReplacementRow, 0, 0, 0});
  return rows;
}

LogDamage LogDamage::from_rows(std::span<const DamageRow> rows) {
  LogDamage damage;
  for (const DamageRow& row : rows) {
    const Offset at(row[1]);
    if (row[0] == kRangeRow)
      damage.ranges_.push_back({.first = Offset(row[2]), .end = Offset(row[3]), .segment = at});
    if (row[0] == kBadIndexesRow) damage.bad_indexes_.insert(at);
    if (row[0] == kStaleProducerStateRow)
      damage.stale_ = StaleProducerState{at, Offset(row[2]), Offset(row[3])};
    if (row[0] == kDirtyRow) damage.dirty_from_ = at;
    if (row[0] == kPresumedRow) damage.presumed_end_ = at;
    if (row[0] == kFirstSnapshotRow) damage.lacks_first_snapshot_ = true;
    if (row[0] == kStatusRow) damage.status_ = at > Offset(0) ? LogStatus::kShort : LogStatus::kUnverified;
    if (row[0] == kStatusRow && at != kBeyondAnyOffset) damage.lost_high_watermark_ = at;
    if (row[0] == kReplacementRow) damage.status_ = LogStatus::kReplacement;
  }
  if (damage.any()) damage.changed();  // the owner must hear of it, also if no range is left
  return damage;
}

}  // namespace moldau
