#include "log/sync/directory_syncs.h"

#include "io/runtime.h"

namespace moldau {
namespace {

constexpr size_t kBackgroundThreads = 4;
constexpr uint64_t kMaxPhaseMs = 3'600'000;

}  // namespace

DirectorySyncs::DirectorySyncs(const Parts& parts)
    : journal_(std::make_shared<Journal>(Journal::Parts{parts.files, parts.sync_pool, parts.logger,
                                                        parts.lanes, parts.root, parts.journal_bytes,
                                                        parts.random, parts.lost_time})),
      // The last thread is the journal's.
      direct_(std::make_shared<SyncQueue>(SyncQueue::Parts{parts.files, parts.sync_pool, parts.root,
                                                           io::Runtime::kSyncThreads - 1, parts.lost_time})),
      background_(std::make_shared<SyncQueue>(
          SyncQueue::Parts{parts.files, parts.background_pool, parts.root, kBackgroundThreads})),
      phase_(from_ms(static_cast<int64_t>(parts.random % kMaxPhaseMs))),
      waits_(parts.lanes) {}

Instant DirectorySyncs::next_tick(Instant now, Duration period, Duration delay) const {
  return now + period - (now.time_since_epoch() + phase_ + period - delay) % period;
}

void DirectorySyncs::note_wait(const io::Lane& lane, Duration wait) {
  LaneWaits& own = waits_.at(static_cast<size_t>(lane.index()));
  const std::lock_guard lock(own.mutex);
  own.histogram.add(wait / std::chrono::microseconds(1));
}

metrics::Histogram DirectorySyncs::waits() const {
  metrics::Histogram all;
  for (const LaneWaits& lane : waits_) {
    const std::lock_guard lock(lane.mutex);
    all.merge(lane.histogram);
  }
  return all;
}

}  // namespace moldau
