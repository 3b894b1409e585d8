#include "log/segment/segment_scan.h"

#include <algorithm>

#include "log/walk/segment_walk.h"

namespace moldau {
namespace {

// `next`, `epoch`: of the batch before it.
std::string broken_scan_rule(const BatchFrame& frame, const ScanRules& rules, Offset next,
                             LeaderEpoch epoch) {
  // Without its jump, the segment's last batch would end where the next segment begins: its base offset was raised.
  const bool was_raised = next + (frame.next_offset() - frame.base_offset) == rules.next_segment;
  if (next.value >= 0 && !frame.wrapper && frame.base_offset != next &&
      (next >= rules.contiguous_from || was_raised))
    return "offset " + std::to_string(frame.base_offset.value) + " doesn't follow " +
           std::to_string(next.value - 1);
  if (frame.leader_epoch.value >= 0 && frame.leader_epoch < epoch && frame.base_offset >= rules.epochs_from)
    return "leader epoch " + std::to_string(frame.leader_epoch.value) + " comes after " +
           std::to_string(epoch.value);
  return {};
}

}  // namespace

io::IoResult<ScanEnd> scan_segment(const io::File& file, int64_t from, int64_t to, const ScanRules& rules,
                                   const std::function<void(const ScannedBatch&)>& visit) {
  constexpr int64_t kSliceBytes = 1 << 20;
  ScanEnd end{.valid_bytes = from, .problem = {}, .next = rules.next, .epoch = rules.epoch_before};
  LeaderEpoch last_epoch = rules.epoch_before;
  const auto on_batch = [&](const ScannedBatch& batch) {
    if (end.problem.empty()) end.problem = broken_scan_rule(batch.frame, rules, end.next, last_epoch);
    if (!end.problem.empty()) return;
    visit(batch);
    end.valid_bytes = batch.end_position(), end.next = batch.frame.next_offset();
    if (batch.frame.leader_epoch.value >= 0) last_epoch = batch.frame.leader_epoch;
    end.epoch = std::max(end.epoch, last_epoch);
  };
  const auto on_range = [&](const DamagedRange& range) {
    if (end.problem.empty()) end.problem = range.reason;
  };
  SegmentWalk walk({.base = std::max(rules.base, rules.next),
                    .begins_at_base = rules.next.value >= 0,
                    .epochs_end = rules.epochs_from,
                    .epoch_before = rules.epoch_before,
                    .max_epoch = rules.max_epoch},
                   from, to, {on_batch, on_range});
  walk.end_at_damage();
  if (!rules.check_sums) walk.skip_checksums();
  while (!walk.done() && end.problem.empty()) {
    const int64_t before = walk.position();
    TRY(walk.run(&file, kSliceBytes));
    if (rules.progress && !rules.progress(walk.position() - before))
      return std::unexpected(io::IoError{io::IoError::Kind::kClosed, file.path() + ": recovery was stopped"});
  }
  return end;
}

}  // namespace moldau
