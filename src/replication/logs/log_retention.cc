#include "replication/logs/log_retention.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "replication/partition/lane_walk.h"

namespace moldau {

LogRetention::LogRetention(io::Lane& lane, Partitions& partitions, const LogRetentionOptions& options,
                           const std::vector<std::string>& directories)
    : lane_(lane), partitions_(partitions), options_(options) {
  for (size_t i = 0; i < partitions.lanes(); ++i)
    for (const std::string& directory : directories) walks_.push_back({i, directory});
}

void LogRetention::start() {
  stopped_ = false;
  for (Walk& walk : walks_) wait(walk, options_.initial_delay_ms);
}

void LogRetention::stop() {
  stopped_ = true;
  for (Walk& walk : walks_) walk.timer.cancel();
}

void LogRetention::wait(Walk& walk, int64_t delay_ms) {
  if (!stopped_)
    walk.timer = lane_.after(from_ms(std::max(delay_ms, kMinWalkPauseMs)), [this, &walk] { check(walk); });
}

// One log after another: old files are no reason to keep the disks busy.
void LogRetention::check(Walk& walk) {
  const auto visit = [directory = walk.directory](Partition& partition, io::Task next) {
    if (partition.options().log.cleanup_compact || !partition.has_log()) return next();
    if (partition.log().root_directory() != directory) return next();
    partition.maintenance().retain(std::move(next));
  };
  LaneWalk::start(partitions_.lane(walk.lane), visit,
                  [this, &walk] { lane_.run([this, &walk] { wait(walk, options_.check_interval_ms); }); });
}

}  // namespace moldau
