#include "replication/driver/checkpoint_schedule.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace moldau {
namespace {

constexpr int64_t kMinCheckpointIntervalMs = 50;  // the keys allow 0

}  // namespace

CheckpointSchedule::CheckpointSchedule(io::Lane& lane, Partitions& partitions, Assignment& assignment,
                                       const CheckpointIntervals& intervals)
    : lane_(lane),
      partitions_(partitions),
      assignment_(assignment),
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
  assignment_.checkpoint(task.kinds, [this, &task] { wait(task, task.interval_ms); });
}

// A lane's counter grows with every high watermark of its partitions.
void CheckpointSchedule::write_if_changed(Task& task) {
  struct Sum {
    size_t lanes_left = 0;
    uint64_t changes = 0;
  };
  auto sum = std::make_shared<Sum>(Sum{partitions_.lanes()});
  for (size_t i = 0; i < partitions_.lanes(); ++i) {
    PartitionLane& lane = partitions_.lane(i);
    lane.lane().run([this, &task, &lane, sum] {
      lane_.run([this, &task, sum, changes = lane.host()->news] {
        sum->changes += changes;
        if (--sum->lanes_left > 0) return;
        if (std::exchange(changes_written_, sum->changes) == sum->changes)
          return wait(task, task.interval_ms);
        write(task);
      });
    });
  }
}

}  // namespace moldau
