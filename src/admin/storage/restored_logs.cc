#include "admin/storage/restored_logs.h"

#include <algorithm>
#include <set>

#include "io/fan_out.h"
#include "log/state/producer_snapshot.h"
#include "metadata/backup/topic_restore.h"
#include "record/control_record.h"

namespace moldau::admin {
namespace {

bool is_consistent(const ports::RestoredLog& log, LeaderEpoch partition_epoch) {
  if (log.start.value < 0 || log.start > log.end || log.end.value > INT64_MAX / 2) return false;
  if ((log.epochs.empty() ? log.end : log.epochs.front().offset) != log.start) return false;
  OffsetAndEpoch last{Offset(-1), kNoLeaderEpoch};
  for (const OffsetAndEpoch& entry : log.epochs) {
    if (entry.offset <= last.offset || entry.epoch <= last.epoch || entry.offset >= log.end) return false;
    last = entry;
  }
  for (const auto& [producer, first] : log.open_transactions)
    if (producer.value < 0 || first.value < 0 || first >= log.end) return false;
  return last.epoch < log.marker_epoch && log.marker_epoch < partition_epoch;
}

// Only the producers of open transactions are kept, with the lowest epochs and no sequence. This cluster may have handed out
// their ids before the restore, and must neither fence those producers nor take their batches for duplicates.
ports::RestartState restart_state_of(const ports::RestoredLog& log) {
  ProducerState producers;
  for (const auto& [producer, first] : log.open_transactions)
    producers.restore(producer, {.epoch = ProducerEpoch(0), .transaction_start = first},
                      log.marker_timestamp);
  return {log.end, log.epochs, format_producer_snapshot(producers)};
}

std::string abort_markers_from(const ports::RestoredLog& log, Offset from) {
  std::string markers;
  Offset offset = log.end;
  for (const auto& [producer, first] : log.open_transactions) {
    if (offset >= from)
      markers += build_end_transaction(
          {offset, log.marker_epoch, log.marker_timestamp, producer, ProducerEpoch(0)}, {.commit = false});
    offset = offset + int64_t{1};
  }
  return markers;
}

// Owner: the partition's lane.
class RestoredLogStart : public std::enable_shared_from_this<RestoredLogStart> {
 public:
  RestoredLogStart(PartitionLane& lane, ports::RestoredLog log, LogOwner::Done done)
      : lane_(lane), log_(std::move(log)), done_(std::move(done)) {}

  void restart(Partition& partition) {
    if (partition.log().log_end() > log_.end) return abort_transactions(partition);  // a repeated request
    partition.follower().restart_from(partition.role().epoch(), log_.start, restart_state_of(log_),
                                      then(&RestoredLogStart::abort_transactions));
  }

  using Step = void (RestoredLogStart::*)(Partition&);
  void run(Step step) {
    const std::shared_ptr<Partition> partition = lane_.find(log_.id);
    if (!partition) return refuse(lane_.error_of_missing(log_.id), "has no online replica there");
    if (!partition->has_log() || partition->paused() || partition->role().known_leader().id != kNoBroker)
      return refuse(ErrorCode::kNotLeaderOrFollower, "is busy");
    (this->*step)(*partition);
  }

 private:
  Offset marker_end() const { return log_.end + std::ssize(log_.open_transactions); }

  PartitionFollower::Done then(Step step) {
    // In a task of its own, because the log may still be detached during the callback.
    return [self = shared_from_this(), step](const PartitionFollower::Followed& result) {
      if (result.error != ErrorCode::kNone) return self->refuse(result.error, "cannot be written");
      self->lane_.lane().post([self, step] { self->run(step); });
    };
  }

  void abort_transactions(Partition& partition) {
    const Log& log = partition.log();
    if (log.log_start() != log_.start || log.local_start() != log_.end || log.log_end() > marker_end())
      return refuse(ErrorCode::kInvalidRequest,
                    "was started at other offsets: the bucket has changed since an earlier run");
    markers_ = abort_markers_from(log_, log.log_end());
    partition.follower().append_fetched({.epoch = partition.role().epoch(),
                                         .offset = log.log_end(),
                                         .records = as_bytes(markers_),
                                         .high_watermark = marker_end(),
                                         .log_start = log_.start},
                                        then(&RestoredLogStart::flush));
  }

  void flush(Partition& partition) {
    if (partition.log().log_end() != marker_end()) return refuse(ErrorCode::kNotLeaderOrFollower, "is busy");
    partition.flush(std::move(done_));
  }

  void refuse(ErrorCode code, const std::string& why) {
    done_(fail(code, "partition " + std::to_string(log_.id.partition.value) + " " + why));
  }

  PartitionLane& lane_;
  const ports::RestoredLog log_;
  LogOwner::Done done_;
  std::string markers_;
};

}  // namespace

void start_restored_logs(io::Lane& home, Partitions& partitions, const ClusterImage& image,
                         const std::vector<ports::RestoredLog>& logs, LogOwner::Done done) {
  std::vector<io::Lane*> lanes;
  std::set<TopicPartition> seen;
  for (const ports::RestoredLog& log : logs) {
    const PartitionRegistration* partition = image.partition(log.id);
    if (!partition) return done(fail(ErrorCode::kUnknownTopicOrPartition, "it does not know the partition"));
    if (!is_restoring(image, image.topic(log.id.topic_id)->name))
      return done(fail(ErrorCode::kInvalidRequest, "the topic is not being restored"));
    if (!seen.insert(log.id).second || !is_consistent(log, partition->leader_epoch))
      return done(
          fail(ErrorCode::kInvalidRequest, "the offsets and epochs to restore contradict each other"));
    lanes.push_back(&partitions.lane(partitions.lane_of(log.id)).lane());
  }
  io::gather<Status>(
      home, lanes,
      [&partitions, logs](size_t i, auto reply) {
        std::make_shared<RestoredLogStart>(partitions.lane(partitions.lane_of(logs[i].id)), logs[i],
                                           std::move(reply))
            ->run(&RestoredLogStart::restart);
      },
      [done = std::move(done)](const std::vector<Status>& results) mutable {
        const auto failed = std::ranges::find_if(results, [](const Status& result) { return !result; });
        done(failed == results.end() ? Status() : *failed);
      });
}

}  // namespace moldau::admin
