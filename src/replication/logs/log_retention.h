// LogRetention: every log.retention.check.interval.ms, lets go of what retention.ms, retention.bytes and log start no longer
// keep, in all logs that aren't compacted: those are LogCleaner's. Owner: the control lane.
#pragma once
#include "replication/partition/partitions.h"

namespace moldau {

struct LogRetentionOptions {
  int64_t initial_delay_ms = 30000;    // log.initial.task.delay.ms
  int64_t check_interval_ms = 300000;  // log.retention.check.interval.ms
};

class LogRetention {
 public:
  LogRetention(io::Lane& lane, Partitions& partitions, const LogRetentionOptions& options,
               const std::vector<std::string>& directories);

  void start();
  void stop();

 private:
  struct Walk {  // each has its own schedule, so that a stalled disk or lane holds up no other
    size_t lane = 0;
    std::string directory;
    io::Timer timer{};
  };
  void wait(Walk& walk, int64_t delay_ms);
  void check(Walk& walk);

  io::Lane& lane_;
  Partitions& partitions_;
  LogRetentionOptions options_;
  bool stopped_ = true;
  std::vector<Walk> walks_;
};

}  // namespace moldau
