#include "log/damage/batch_judge.h"

#include <algorithm>
#include <bit>

#include "log/damage/wrong_epochs.h"

namespace moldau {
namespace {

constexpr int64_t kSectorBytes = 512;
constexpr size_t kMaxNoted = 8;  // reasons and headers: only the first of a range is kept
constexpr int32_t kMaxPlausibleStep =
    64;  // of the epoch; below it, a later batch may be the one that was lowered

// Whether the bytes of its base offset in its first sector are zero, and it would fit before `successor` with others.
bool may_have_zeroed_offset(const ScannedBatch& batch, Offset successor) {
  const int64_t intact_bytes = std::max<int64_t>(8 - (kSectorBytes - (batch.position % kSectorBytes)), 0);
  const int64_t step = int64_t{1} << (8 * intact_bytes);
  return batch.frame.base_offset.value < step && successor - batch.frame.next_offset() >= step;
}

bool fills(const BatchFrame& frame, Offset from, Offset end) {
  return from + (frame.next_offset() - frame.base_offset) == end;
}

// They overlap, neither is in its place, and together they fill the offsets from `start` to the third batch exactly.
bool have_both_moved(const BatchFrame& first, const BatchFrame& second, Offset start, Offset third) {
  const Offset between = start + (first.next_offset() - first.base_offset);
  return !first.wrapper && !second.wrapper && second.base_offset <= first.last_offset &&
         first.base_offset != start && second.base_offset != between && fills(second, between, third);
}

}  // namespace

BatchJudge::BatchJudge(JudgeRules rules, int64_t position, Visitor visitor)
    : rules_(std::move(rules)),
      visitor_(std::move(visitor)),
      next_(rules_.base),
      position_(position),
      epoch_(rules_.epoch_before) {}

bool BatchJudge::may_follow(const BatchFrame& frame) const {
  return frame.base_offset >= next_ && frame.last_offset < rules_.end &&
         frame.last_offset - rules_.base <= INT32_MAX;
}

void BatchJudge::add(const ScannedBatch& batch) {
  // The page cache may still show what the disk has lost.
  for (const DamagedRange& range : rules_.known)
    if (batch.position >= range.begin_byte && batch.position < range.end_byte) return;
  if (batch.position == damaged_end_position_ && batch.frame.base_offset <= damaged_base_)
    return add_bad_bytes(batch.position, "the base offset is wrong");
  waiting_.push_back(batch);
  if (waiting_.size() > 2) decide();
}

void BatchJudge::add_bad_bytes(int64_t position, std::string_view reason) {
  if (reasons_.size() < kMaxNoted) reasons_.emplace_back(position, reason);
}

void BatchJudge::add_damaged(const BatchFrame& frame, int64_t position, uint32_t stored_crc,
                             std::optional<uint32_t> computed_crc) {
  if (frame.magic != kMagic2 || !may_follow(frame)) return;
  if (damaged_headers_.size() < kMaxNoted)
    damaged_headers_.emplace_back(
        position, DamagedHeader{{frame.base_offset, frame.leader_epoch}, stored_crc, computed_crc});
  damaged_base_ = frame.base_offset;
  damaged_end_position_ = position + frame.size;
  if (waiting_.empty() || waiting_.back().end_position() != position) return;
  if (frame.base_offset > waiting_.back().frame.last_offset || frame.base_offset == next_) return;
  add_bad_bytes(waiting_.back().position, "the base offset is wrong");
  waiting_.pop_back();
}

void BatchJudge::finish(int64_t position) {
  end_position_ = position;
  const bool is_open = rules_.end == kBeyondAnyOffset;
  if (is_open && position == rules_.batch_end_position) rules_.end = rules_.batch_end;
  while (!waiting_.empty()) decide();
  close_range(is_open ? next_ : std::max(next_, rules_.end), position);
}

void BatchJudge::decide() {
  const ScannedBatch batch = waiting_.front();
  waiting_.pop_front();
  const Offset third = waiting_.size() > 1 ? waiting_[1].frame.base_offset : rules_.end;
  if (!waiting_.empty() && have_both_moved(batch.frame, waiting_[0].frame, next_, third)) {
    waiting_.pop_front();
    return add_bad_bytes(batch.position, "the base offset is wrong");
  }
  if (has_wrong_offset(batch)) {
    // Behind a gap, either of two overlapping batches may be the one that has moved. A wrapper shows only its last
    // offset, so it always seems to follow a gap.
    if (may_follow(batch.frame) && batch.frame.next_offset() <= third && !waiting_.empty() &&
        waiting_[0].frame.base_offset <= batch.frame.last_offset &&
        waiting_[0].frame.next_offset() != third &&
        (rules_.compacted || waiting_[0].frame.wrapper ||
         fills(waiting_[0].frame, batch.frame.next_offset(), third)))
      waiting_.pop_front();
    return add_bad_bytes(batch.position, "the base offset is wrong");
  }
  const bool is_either = has_undecidable_epoch(batch.frame);
  if (is_either) waiting_.pop_front();
  if (is_either || has_wrong_epoch(batch.frame)) {
    // Its offsets are right, so no later batch has them.
    std::erase_if(waiting_, [&](const ScannedBatch& later) {
      return later.frame.base_offset <= batch.frame.last_offset;
    });
    return add_bad_bytes(batch.position, kWrongLeaderEpoch);
  }
  close_range(batch.frame.base_offset, batch.position);
  next_ = batch.frame.next_offset();
  position_ = batch.end_position();
  epoch_ = batch.frame.leader_epoch;
  last_differed_ = differs_from_history(batch.frame);
  history_differs_ = history_differs_ || last_differed_;
  if (visitor_.on_batch) visitor_.on_batch(batch);
}

bool BatchJudge::has_wrong_offset(const ScannedBatch& batch) const {
  const BatchFrame& frame = batch.frame;
  if (!may_follow(frame)) return true;
  if (rules_.batch_end_position >= 0 &&
      (batch.position < rules_.batch_end_position) != (frame.last_offset < rules_.batch_end))
    return true;
  const bool after_damage = batch.position > position_;
  const bool dense = !rules_.compacted && frame.magic == kMagic2;
  const Offset without_jump = next_ + (frame.next_offset() - frame.base_offset);
  const bool jumps = frame.base_offset > next_;
  if (waiting_.empty() && jumps && !after_damage && !frame.wrapper && without_jump == rules_.batch_end)
    return true;
  const int64_t next_position = waiting_.empty() ? end_position_ : waiting_[0].position;
  const bool before_damage = next_position > batch.end_position();
  // A zeroed sector that ends in the base offset lowers it. Between gaps, only a near successor can rule that out.
  const Offset successor = waiting_.empty() ? rules_.end : waiting_[0].frame.base_offset;
  if (after_damage && batch.position % kSectorBytes > kSectorBytes - int64_t{kBatchOverhead} &&
      successor != kBeyondAnyOffset && frame.next_offset() < successor &&
      ((dense && !before_damage) || may_have_zeroed_offset(batch, successor)))
    return true;
  if (dense && jumps && before_damage && !after_damage) return true;
  if (waiting_.empty())
    return rules_.end != kBeyondAnyOffset && dense && after_damage && !before_damage &&
           frame.next_offset() < rules_.end;

  const BatchFrame& second = waiting_[0].frame;
  const Offset third = waiting_.size() > 1 ? waiting_[1].frame.base_offset : rules_.end;
  // Both were raised: only without the jump do they fit before the third.
  const Offset pair_end = without_jump + (second.next_offset() - second.base_offset);
  if (jumps && !frame.wrapper && !after_damage && (dense || second.base_offset > frame.next_offset()) &&
      pair_end == (third == kBeyondAnyOffset ? rules_.batch_end : third))
    return true;
  const bool second_is_confirmed = second.next_offset() == third;
  if (second.base_offset >= frame.next_offset())
    return dense && after_damage && !before_damage && second_is_confirmed &&
           second.base_offset > frame.next_offset();
  // They overlap: this one was raised, or the second was lowered.
  if (second.base_offset < without_jump) return false;
  // If no damage explains the jump, both may be true: the third batch may have moved too, or follow a damaged one.
  return rules_.compacted || !after_damage || !fills(second, frame.next_offset(), third);
}

bool BatchJudge::differs_from_history(const BatchFrame& frame) const {
  if (frame.leader_epoch == kNoLeaderEpoch || frame.base_offset >= rules_.epochs_end) return false;
  // A history that was built around a damaged first batch begins right behind it. More batches before it show that epochs fell.
  if (const auto first = rules_.epochs.earliest();
      first && frame.base_offset == rules_.base && frame.next_offset() == first->start)
    return frame.leader_epoch > first->epoch;
  return rules_.epochs.epoch_for_offset(frame.last_offset).value_or(frame.leader_epoch) != frame.leader_epoch;
}

// The epoch falls after this batch, and would not without either of the two. A wrong guess would make every repair look wrong.
bool BatchJudge::has_undecidable_epoch(const BatchFrame& frame) const {
  if (frame.base_offset < rules_.epochs_end || waiting_.empty()) return false;
  const LeaderEpoch second = waiting_[0].frame.leader_epoch;
  if (second.value < 0 || second < epoch_ || second >= frame.leader_epoch) return false;
  return waiting_.size() > 1 ? waiting_[1].frame.leader_epoch >= frame.leader_epoch
                             : frame.leader_epoch.value - second.value <= kMaxPlausibleStep;
}

bool BatchJudge::has_wrong_epoch(const BatchFrame& frame) const {
  const LeaderEpoch epoch = frame.leader_epoch;
  if (epoch.value < 0) return epoch != kNoLeaderEpoch;
  const LeaderEpoch second = waiting_.empty() ? kNoLeaderEpoch : waiting_[0].frame.leader_epoch;
  // Two batches that agree prove nothing if the third returns to the epoch before them: the same bit is wrong in both.
  if (epoch_.value >= 0 && epoch != epoch_ && second == epoch &&
      waiting_.back().frame.leader_epoch == epoch_ &&
      std::has_single_bit(static_cast<uint32_t>(epoch.value ^ epoch_.value)) &&
      (frame.base_offset < rules_.epochs_end
           ? differs_from_history(frame)
           : epoch < epoch_ || epoch.value - epoch_.value > kMaxPlausibleStep))
    return true;
  // The history begins at the log start offset, so only the neighbours can judge a batch below it.
  const bool precedes_history =
      epoch_.value >= 0 && !rules_.epochs.empty() && frame.last_offset < rules_.epochs.earliest()->start;
  if (frame.base_offset < rules_.epochs_end && (!precedes_history || differs_from_history(frame)))
    return differs_from_history(frame) && !(last_differed_ && epoch == epoch_) &&
           !(second == epoch && differs_from_history(waiting_[0].frame));
  if (epoch < epoch_) return second != epoch;
  return second.value >= 0 && second < epoch && second >= epoch_ &&
         waiting_.back().frame.leader_epoch < epoch;
}

void BatchJudge::close_range(Offset end, int64_t end_byte) {
  const bool has_bytes = end_byte > position_;
  if (!has_bytes && end == next_) return;
  DamagedRange range{next_, end, rules_.base, position_, end_byte, "the batches are missing"};
  for (const auto& [position, reason] : reasons_)
    if (has_bytes && position == position_) range.reason = reason;
  std::erase_if(reasons_, [&](const auto& reason) { return reason.first < end_byte; });
  for (const auto& [position, header] : damaged_headers_)
    if (has_bytes && position == position_) range.first_header = header;
  std::erase_if(damaged_headers_, [&](const auto& header) { return header.first < end_byte; });
  Offset known_first = end, known_end = next_;
  for (const DamagedRange& known : rules_.known) {
    if (known.first >= end || known.end <= next_) continue;
    known_first = std::min(known_first, known.first), known_end = std::max(known_end, known.end);
    if (!known.reason.empty()) range.reason = known.reason;
  }
  if (!has_bytes) {
    if (known_first >= known_end) return;
    range.first = std::max(next_, known_first), range.end = std::min(end, known_end);
  }
  ranges_.push_back(std::move(range));
  if (visitor_.on_range) visitor_.on_range(ranges_.back());
}

}  // namespace moldau
