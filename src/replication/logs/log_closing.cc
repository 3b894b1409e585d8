#include "replication/logs/log_closing.h"

#include <fmt/format.h>

#include <utility>

namespace moldau {

void LogClosing::keep_unloaded(const FoundLogs& found, const Checkpoints& checkpoints) {
  for (const auto& entry : found.current) {
    const size_t root = entry.second.root;
    DataDirectories::Closing& closing = roots_[root].closing;
    closing.clean = p_.directories.root(root).clean_shutdown();
    const auto keep = [&](CheckpointKind kind, OffsetCheckpoint& offsets) {
      if (const auto offset = checkpoints.find(root, kind, entry.first)) offsets[entry.first] = *offset;
    };
    keep(CheckpointKind::kRecoveryPoint, closing.recovery_points);
    keep(CheckpointKind::kHighWatermark, closing.high_watermarks);
    keep(CheckpointKind::kLogStart, closing.log_starts);
    keep(CheckpointKind::kCleaner, closing.cleaned);
  }
}

void LogClosing::start(const ReplicaTable& replicas, const std::map<TopicPartition, size_t>& targets) {
  const std::vector<TopicPartition> hosted = replicas.in_state(LogState::kHosted);
  if (!hosted.empty()) p_.logger.info("log", fmt::format("flushing and closing {} logs", hosted.size()));
  lines_.expect(static_cast<int64_t>(hosted.size()));
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([&lane] { lane.stop_upkeep(); });
  }
  for (const TopicPartition& id : hosted) {
    const HostedLog& log = replicas.log(id);
    std::vector<size_t> roots{log.place.root};
    if (const auto target = targets.find(id); target != targets.end()) roots.push_back(target->second);
    for (const size_t root : roots) ++roots_[root].awaited;
    PartitionLane& lane = p_.partitions.lane(log.lane);
    lane.lane().run([this, &lane, which = id, name = LogName(log.topic, id.partition), roots] {
      const auto partition = lane.find(which);
      const Offset high_watermark = partition->high_watermark();
      lane.remove(which);
      partition->retire([this, name, roots, partition, high_watermark] {
        p_.lane.run([this, name, roots, high_watermark, taken = partition->take_log()]() mutable {
          add(name, high_watermark, std::move(taken));
          for (const size_t root : roots) on_retired(root);
        });
      });
    });
  }
  for (size_t root = 0, count = roots_.size(); root < count; ++root) on_retired(root);
}

void LogClosing::add(const LogName& name, Offset high_watermark, std::unique_ptr<Log> log) {
  DataDirectories::Closing& closing = roots_[p_.directories.place_of(*log).root].closing;
  closing.recovery_points[name] = log->log_end();  // closing makes all of it durable
  closing.high_watermarks[name] = high_watermark;
  if (log->log_start() > Offset(0) || log->options().tiered()) closing.log_starts[name] = log->log_start();
  if (log->cleaned_to()) closing.cleaned[name] = *log->cleaned_to();
  closing.logs.push_back(std::move(log));
}

void LogClosing::on_retired(size_t root) {
  if (--roots_[root].awaited > 0) return;
  const auto on_closed = [this](Status closed) {
    if (!closed) status_ = std::move(closed);
    if (--open_roots_ == 0) std::exchange(p_.done, nullptr)(std::move(status_));  // it may own the node
  };
  if (p_.directories.failed(root)) return on_closed({});
  DataDirectories::Closing closing = std::move(roots_[root].closing);
  closing.high_watermarks.merge(roots_[root].kept);
  closing.root = root;
  closing.on_log_closed = [this] { lines_.end(); };
  closing.broker_epoch = p_.broker_epoch;
  p_.directories.close(std::move(closing), on_closed);
}

}  // namespace moldau
