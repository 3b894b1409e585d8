// Assignment: the end.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "replication/driver/assignment_step.h"

namespace moldau {

struct Assignment::Closing {
  int64_t broker_epoch = -1;
  std::vector<DataDirectories::Closing> roots;
  size_t left = 1;
  Status status;
  DataDirectories::Done done;
};

void Assignment::close(int64_t broker_epoch, DataDirectories::Done done) {
  closing_ = true;
  *loads_cancelled_ = true;
  if (p_.following.fetchers) p_.following.fetchers->stop();
  moves_.stop();
  retry_timer_.cancel();
  checkpoint_retry_.cancel();
  auto closing = std::make_shared<Closing>();
  closing->broker_epoch = broker_epoch;
  closing->roots.resize(p_.directories.roots());
  closing->done = std::move(done);
  for (Beside& beside : beside_) beside.queue.clear();
  when_idle_ = [this, closing] { close_logs(closing); };
  retries_.hurry();
  idle();
}

// Once nothing is under way any more.
void Assignment::idle() {
  const auto running = [](const Beside& beside) { return !beside.running.empty(); };
  if (stepping_ || !when_idle_ || std::ranges::any_of(beside_, running)) return;
  std::exchange(when_idle_, {})();
}

void Assignment::close_logs(std::shared_ptr<Closing> closing) {
  const auto finish_one = [this, closing] {
    if (--closing->left == 0) close_roots(closing);
  };
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([&lane] { lane.stop_upkeep(); });
  }
  for (const auto& [id, hosted] : std::exchange(hosted_, {})) {
    ++closing->left;
    PartitionLane& lane = p_.partitions.lane(hosted.lane);
    lane.lane().run([this, closing, id, hosted, &lane, finish_one] {
      const auto partition = lane.find(id);
      const Offset high_watermark = partition->high_watermark();
      lane.remove(id);
      partition->retire([this, closing, id, hosted, partition, high_watermark, finish_one] {
        p_.lane.run([this, closing, id, hosted, high_watermark, finish_one,
                     log = partition->take_log()]() mutable {
          auto& root = closing->roots[p_.directories.place_of(*log).root];  // a move may just have changed it
          const std::pair key(hosted.topic, id.partition);
          root.recovery_points[key] = log->log_end();  // closing makes all of it durable
          root.high_watermarks[key] = high_watermark;
          if (log->log_start() > Offset(0)) root.log_starts[key] = log->log_start();
          if (log->cleaned_to()) root.cleaned[key] = *log->cleaned_to();
          root.logs.push_back(std::move(log));
          finish_one();
        });
      });
    });
  }
  finish_one();
}

void Assignment::close_roots(std::shared_ptr<Closing> closing) {
  for (const auto& [key, found] : found_) {  // never loaded: as they were
    const size_t index = found.first;
    auto& root = closing->roots[index];
    root.clean = p_.directories.root(index).clean_shutdown();
    const auto keep = [&](CheckpointKind kind, OffsetCheckpoint& offsets) {
      const OffsetCheckpoint& known = checkpoints_.of(index, kind);
      if (const auto at = known.find(key); at != known.end()) offsets[key] = at->second;
    };
    keep(CheckpointKind::kRecoveryPoint, root.recovery_points);
    keep(CheckpointKind::kHighWatermark, root.high_watermarks);
    keep(CheckpointKind::kLogStart, root.log_starts);
    keep(CheckpointKind::kCleaner, root.cleaned);
  }
  for (const auto& [id, loss] : unreported_) {  // A6
    auto& root = closing->roots[loss.root];
    const std::pair key(loss.topic, id.partition);
    root.recovery_points[key] = root.high_watermarks[key] = loss.committed;
  }
  const auto finish_one = [closing] {
    if (--closing->left == 0) closing->done(std::move(closing->status));
  };
  closing->left = closing->roots.size() + 1;
  size_t logs = 0;
  for (size_t index = 0; index < closing->roots.size(); ++index)
    if (!p_.directories.failed(index)) logs += closing->roots[index].logs.size();
  if (logs > 0) p_.logger.info("log", fmt::format("flushing and closing {} logs", logs));
  closing_lines_.expect(static_cast<int64_t>(logs));
  for (size_t index = 0; index < closing->roots.size(); ++index) {
    auto& root = closing->roots[index];
    if (p_.directories.failed(index)) {  // A5
      finish_one();
      continue;
    }
    root.high_watermarks.merge(unchecked_high_watermarks(index));
    root.root = index;
    root.on_log_closed = [this] { closing_lines_.end(); };
    root.broker_epoch = closing->broker_epoch;
    root.now_ms = p_.lane.clock().wall_ms();
    p_.directories.close(std::move(root), [closing, finish_one](Status closed) {
      if (!closed) closing->status = std::move(closed);
      finish_one();
    });
  }
  finish_one();
}

}  // namespace moldau
