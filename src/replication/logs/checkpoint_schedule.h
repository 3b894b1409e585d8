// CheckpointSchedule: writes each kind of checkpoint file at its configured interval, as Kafka does. A file whose content hasn't
// changed isn't written, and an idle broker doesn't even collect its high watermarks. Owner: the control lane.
#pragma once
#include <array>
#include <optional>
#include <set>

#include "replication/logs/checkpoint_writer.h"

namespace moldau {

struct CheckpointIntervals {
  int64_t initial_delay_ms = 30000;   // log.initial.task.delay.ms; high watermarks don't wait for it
  int64_t recovery_point_ms = 60000;  // log.flush.offset.checkpoint.interval.ms; the cleaner's offsets too
  int64_t log_start_ms = 60000;       // log.flush.start.offset.checkpoint.interval.ms
  int64_t high_watermark_ms = 5000;   // replica.high.watermark.checkpoint.interval.ms
};

class CheckpointSchedule {
 public:
  CheckpointSchedule(io::Lane& lane, Partitions& partitions, CheckpointWriter& writer,
                     const CheckpointIntervals& intervals);

  void start();
  void stop();

 private:
  struct Task {
    std::set<CheckpointKind> kinds;
    int64_t first_ms = 0;
    int64_t interval_ms = 0;
    io::Timer timer{};
  };

  void wait(Task& task, int64_t delay_ms);
  void write(Task& task);
  void write_if_changed(Task& task);

  io::Lane& lane_;
  Partitions& partitions_;
  CheckpointWriter& writer_;
  std::array<Task, 3> tasks_;
  std::optional<uint64_t>
      changes_written_;  // the sum of the lanes' change counters at the last high watermarks
  io::Timer survey_timer_;
  bool stopped_ = true;
};

}  // namespace moldau
