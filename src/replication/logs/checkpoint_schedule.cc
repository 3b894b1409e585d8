#include "replication/logs/checkpoint_schedule.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "replication/logs/lane_survey.h"

namespace moldau {
namespace {

constexpr int64_t kMinCheckpointIntervalMs = 50;  // the keys allow 0

}  // namespace

CheckpointSchedule::CheckpointSchedule(io::Lane& lane, Partitions& partitions, CheckpointWriter& writer,
                                       const CheckpointIntervals& intervals)
    : lane_(lane),
      partitions_(partitions),
      writer_(writer),
      tasks_{{{{CheckpointKind::kHighWatermark}, 0, intervals.high_watermark_ms},
              {{CheckpointKind::kRecoveryPoint, CheckpointKind::kCleaner},
               std::min(intervals.initial_delay_ms, intervals.recovery_point_ms),
               intervals.recovery_point_ms},
              {{CheckpointKind::kLogStart},
               std::min(intervals.initial_delay_ms, intervals.log_start_ms),
               intervals.log_start_ms}}} {}

void CheckpointSchedule::start() {
  stopped_ = false;
  for (Task& task : tasks_) wait(task, task.first_ms);
}

void CheckpointSchedule::stop() {
  stopped_ = true;
  for (Task& task : tasks_) task.timer.cancel();
}

void CheckpointSchedule::wait(Task& task, int64_t delay_ms) {
  if (stopped_) return;
  task.timer = lane_.after(from_ms(std::max(delay_ms, kMinCheckpointIntervalMs)), [this, &task] {
    if (task.kinds.contains(CheckpointKind::kHighWatermark))
      write_if_changed(task);
    else
      write(task);
  });
}

void CheckpointSchedule::write(Task& task) {
  writer_.write(task.kinds, [this, &task] { wait(task, task.interval_ms); });
}

// A lane's counter grows with every high watermark of its partitions. Idle lanes are not woken. The survey leaves out a
// stalled lane's counter, so that its changes are written when it resumes.
void CheckpointSchedule::write_if_changed(Task& task) {
  uint64_t all_changes = 0;
  for (size_t i = 0; i < partitions_.lanes(); ++i) all_changes += partitions_.lane(i).host()->news;
  if (changes_written_ == all_changes) return wait(task, task.interval_ms);
  survey_lanes<uint64_t>(
      lane_, partitions_, survey_timer_, [](PartitionLane& lane) { return lane.host()->news.load(); },
      [this, &task](const std::vector<std::optional<uint64_t>>& lanes) {
        uint64_t changes = 0;
        for (const auto& lane : lanes) changes += lane.value_or(0);
        if (std::exchange(changes_written_, changes) == changes) return wait(task, task.interval_ms);
        write(task);
      });
}

}  // namespace moldau
