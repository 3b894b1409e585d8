#include "log/damage/batch_judge.h"

#include <algorithm>
#include <utility>

namespace moldau {
namespace {

constexpr int64_t kSectorBytes = 512;
constexpr size_t kMaxReasons = 8;  // only the first of a range is kept
constexpr std::string_view kWrongBaseOffset = "the base offset is wrong";

// Only then can a lost sector change the base offset and spare the batch's length.
bool sector_ends_in_offset(const ScannedBatch& batch) {
  return batch.position % kSectorBytes > kSectorBytes - int64_t{kBatchOverhead};
}

}  // namespace

BatchJudge::BatchJudge(JudgeRules rules, int64_t position, Visitor visitor)
    : rules_(std::move(rules)),
      visitor_(std::move(visitor)),
      next_(rules_.base),
      position_(position),
      knows_next_(position == 0 || rules_.begins_at_base),
      epoch_(rules_.epoch_before) {}

bool BatchJudge::may_follow(const BatchFrame& frame) const {
  return frame.base_offset >= next_ && frame.last_offset < rules_.end &&
         frame.last_offset - rules_.base <= INT32_MAX;
}

void BatchJudge::add(const ScannedBatch& batch) {
  // The page cache may still show what the disk has lost.
  for (const DamagedRange& range : rules_.known)
    if (batch.position >= range.begin_byte && batch.position < range.end_byte) return;
  if (!may_follow(batch.frame)) return add_bad_bytes(batch.position, kWrongBaseOffset);
  const std::optional<ScannedBatch> before = std::exchange(waiting_, batch);
  if (before) decide(*before, batch);
}

void BatchJudge::add_bad_bytes(int64_t position, std::string_view reason) {
  if (reasons_.size() < kMaxReasons) reasons_.emplace_back(position, reason);
}

void BatchJudge::finish(int64_t position) {
  if (const auto last = std::exchange(waiting_, std::nullopt))
    decide(*last, {.frame = {.base_offset = rules_.end, .last_offset = rules_.end}, .position = position});
  close_range(rules_.end == kBeyondAnyOffset ? next_ : std::max(next_, rules_.end), position);
}

void BatchJudge::decide(const ScannedBatch& batch, const ScannedBatch& successor) {
  const BatchFrame& frame = batch.frame;
  if (has_wrong_offset(batch, successor)) {
    // After a gap, the offsets 7 and 7 may have been 5 and 7, or 7 and 9. Only a successor that leaves exactly the room for
    // this batch shows which of the two has moved.
    const Offset begins = successor.frame.base_offset;
    const bool is_either = next_ >= rules_.gapless_end && may_follow(frame) && begins < frame.next_offset() &&
                           begins != next_ + (frame.next_offset() - frame.base_offset);
    if (is_either) waiting_.reset();
    return add_bad_bytes(batch.position, kWrongBaseOffset);
  }
  if (has_wrong_epoch(frame, successor.frame)) return add_bad_bytes(batch.position, kWrongLeaderEpoch);
  close_range(frame.base_offset, batch.position);
  next_ = frame.next_offset();
  position_ = batch.end_position();
  knows_next_ = true;
  epoch_ = frame.leader_epoch;
  last_differed_ = differs_from_history(frame);
  history_differs_ = history_differs_ || last_differed_;
  if (visitor_.on_batch) visitor_.on_batch(batch);
}

bool BatchJudge::has_wrong_offset(const ScannedBatch& batch, const ScannedBatch& successor) const {
  if (!may_follow(batch.frame)) return true;
  const bool follows_damage = batch.position > position_;
  const bool is_gapless = next_ < rules_.gapless_end;
  if (!follows_damage && knows_next_ && (is_gapless || batch.frame.base_offset == next_))
    return batch.frame.base_offset != next_;
  // The batch before it says nothing, so its successor must.
  const Offset end = batch.frame.next_offset(), begins = successor.frame.base_offset;
  if (begins <= end) return begins < end;
  if (is_gapless && successor.position == batch.end_position())
    return end != rules_.gapless_end && batch.frame.base_offset != rules_.gapless_end;
  return follows_damage && begins != kBeyondAnyOffset && sector_ends_in_offset(batch);
}

std::optional<LeaderEpoch> BatchJudge::listed_epoch(const BatchFrame& frame) const {
  if (frame.leader_epoch == kNoLeaderEpoch || frame.base_offset >= rules_.epochs_end) return std::nullopt;
  return rules_.epochs.epoch_for_offset(frame.last_offset);
}

bool BatchJudge::differs_from_history(const BatchFrame& frame) const {
  return listed_epoch(frame).value_or(frame.leader_epoch) != frame.leader_epoch;
}

bool BatchJudge::has_wrong_epoch(const BatchFrame& frame, const BatchFrame& successor) const {
  const LeaderEpoch epoch = frame.leader_epoch, second = successor.leader_epoch;
  if (epoch.value < 0) return epoch != kNoLeaderEpoch;
  // Kafka's file of leader epochs may be wrong. Then two batches in a row agree against it.
  if (listed_epoch(frame))
    return differs_from_history(frame) && !(last_differed_ && epoch == epoch_) &&
           !(second == epoch && differs_from_history(successor));
  if (frame.base_offset < rules_.epochs_end && (rules_.epochs.empty() || epoch_.value < 0)) return false;
  // A batch that was not flushed, or lies below the log start offset: one epoch that breaks the order is wrong.
  if (epoch > rules_.max_epoch) return true;
  return epoch < epoch_ ? second != epoch : second.value >= 0 && second < epoch && second >= epoch_;
}

void BatchJudge::close_range(Offset end, int64_t end_byte) {
  const bool has_bytes = end_byte > position_;
  if (!has_bytes && end == next_) return;
  DamagedRange range{next_, end, rules_.base, position_, end_byte, "the batches are missing"};
  for (const auto& [position, reason] : reasons_)
    if (has_bytes && position == position_) range.reason = reason;
  std::erase_if(reasons_, [&](const auto& reason) { return reason.first < end_byte; });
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
