// SyncQueue: runs the syncing works of one log directory. A few works run each by itself. Many that are due together run as one group,
// which shares its syncs, so the number of syncs does not grow with the number of logs. Shared by the lanes.
#pragma once
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/metrics/histogram.h"
#include "io/blocking_pool.h"
#include "io/grouped_work.h"
#include "io/lost_time_watch.h"

namespace moldau {

class SyncQueue : public std::enable_shared_from_this<SyncQueue> {
 public:
  struct Parts {
    io::FileSystem& files;
    io::BlockingPool& pool;
    std::string root;
    size_t threads = 1;                      // that it uses of the pool
    io::LostTimeWatch* lost_time = nullptr;  // null: no request waits for its syncs
  };
  explicit SyncQueue(Parts parts) : p_(std::move(parts)) {}

  // The work starts after the lane's turn at the earliest. `done` runs on the lane, and keeps the work alive until then.
  // Without `sharing`, it never joins a group.
  void add(io::Lane& lane, io::GroupedWork& work, std::optional<io::Sharing> sharing, io::Task done);
  metrics::Histogram times() const;  // of single works and of groups

 private:
  struct Job {
    io::Lane* lane = nullptr;
    io::GroupedWork* work = nullptr;
    std::optional<io::Sharing> sharing;
    io::Task done;
  };

  std::vector<Job> take_next();
  void start(io::Lane& lane);

  Parts p_;
  mutable std::mutex mutex_;  // for the rest
  std::deque<Job> waiting_;
  size_t waiting_syncs_ = 0;  // of those that may share
  size_t running_ = 0;
  metrics::Histogram times_;
};

}  // namespace moldau
