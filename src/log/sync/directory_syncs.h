// DirectorySyncs: what the logs of one log directory share to make their records durable (docs/internals/journal.md).
// Any lane may use it.
#pragma once
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "log/journal/driver/journal.h"
#include "log/sync/sync_queue.h"

namespace moldau {

class DirectorySyncs {
 public:
  struct Parts {
    io::FileSystem& files;
    io::BlockingPool& sync_pool;        // for what acknowledgements wait for
    io::BlockingPool& background_pool;  // for the rest
    io::Logger& logger;
    size_t lanes = 1;
    std::string root;
    int64_t journal_bytes = 0;  // 0: no journal
    uint64_t random = 0;
    io::LostTimeWatch* lost_time = nullptr;
  };
  explicit DirectorySyncs(const Parts& parts);

  Journal& journal() const { return *journal_; }
  SyncQueue& direct() const { return *direct_; }
  SyncQueue& background() const { return *background_; }

  // The first tick after `now`, of ticks that all logs have in common. `delay` shifts them.
  Instant next_tick(Instant now, Duration period, Duration delay = {}) const;

  // When a log has last asked for its mark.
  void note_join(Instant now) { last_join_ = now; }
  Instant last_join() const { return last_join_; }

  void note_wait(const io::Lane& lane, Duration wait);
  metrics::Histogram waits() const;

 private:
  struct alignas(64) LaneWaits {
    mutable std::mutex mutex;
    metrics::Histogram histogram;
  };

  std::shared_ptr<Journal> journal_;
  std::shared_ptr<SyncQueue> direct_, background_;
  Duration phase_;  // so that the nodes of one machine do not flush at the same moment
  std::atomic<Instant> last_join_{Instant::min()};
  std::vector<LaneWaits> waits_;
};

}  // namespace moldau
