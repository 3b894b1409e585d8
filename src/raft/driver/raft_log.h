// RaftLog: the metadata log with its snapshots, and everything that is derived from its records: its end, the voters, the durable and
// the committed offset. A truncation changes all of them in one step. Owner: the control lane.
//
// Retention is Kafka's: the oldest snapshot and the log before the next one are deleted while that snapshot is older than
// metadata.max.retention.ms, or all together are larger than metadata.max.retention.bytes. The newest snapshot always stays.
//
// Invariant
//   WitnessedBeforeAcknowledged  one of several voters counts records as durable only once FlushedEnd durably says so too. If it loses
//                                a segment or its end, it knows that, and helps to elect no log that lacks them
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/owner/log_owner.h"
#include "ports/damage.h"
#include "raft/committed_end.h"
#include "raft/driver/raft_core.h"
#include "raft/driver/snapshot_store.h"
#include "raft/fetch_position.h"
#include "raft/integrity/flushed_end.h"
#include "raft/integrity/intact_batches.h"

namespace moldau {

class RaftLog {
 public:
  struct Recovered {
    std::unique_ptr<Log> log;
    std::vector<SnapshotInfo> snapshots;
    VoterHistory history;
    FlushedEnd flushed;

    OffsetAndEpoch end() const;
    Offset committed() const;  // as far as the snapshots tell
    CommittedEnd committed_end() const;
  };
  // Blocking.
  static Result<Recovered> recover(io::Runtime& runtime, const RaftOptions& options);

  struct Events {
    std::function<void()> on_appended;  // once for all appends of a task of the lane
    std::function<void()> on_durable;   // inside an input, after a flush
    std::function<void()>
        on_released;  // inside an input: reading may continue after a truncation, made or not
    std::function<void()> on_diverged;  // inside an input, after truncate()
  };
  RaftLog(RaftCore& core, Recovered recovered, Events events);

  LogOwner& owner() { return *owner_; }
  Log& log() const { return owner_->log(); }
  // False from the request for a truncation until it has ended.
  bool available() const { return owner_->available(); }
  const std::string& directory() const { return directory_; }
  Offset start() const { return owner_->attached() ? log().log_start() : start_while_detached_; }
  const OffsetAndEpoch& end() const { return end_; }
  Offset durable() const { return durable_; }
  Offset committed() const { return committed_; }  // as far as this node has ever known
  const std::vector<SnapshotInfo>& snapshots() const { return snapshots_; }
  const VoterHistory& history() const { return history_; }
  FetchPosition check_position(const OffsetAndEpoch& from) const;

  Status append_as_leader(Buffer batch);
  Status append_as_follower(Bytes batches, LeaderEpoch epoch);
  void commit(Offset high_watermark);
  // The batch at this offset, if this process has appended it as the leader. Forgets it and all earlier ones.
  std::optional<Buffer> take_appended(Offset base);

  // Removes what diverges from the log of the leader of `epoch`, unless this node follows another epoch by then.
  void truncate(LeaderEpoch epoch, const OffsetAndEpoch& diverging);
  // Replaces the log by a snapshot from the leader of `epoch`. `done` runs inside an input.
  void restart_after(LeaderEpoch epoch, const SnapshotInfo& snapshot, io::Task done);
  // What no leader may take away. Unlike committed(), it includes what earlier processes knew.
  const CommittedEnd& committed_end() const { return committed_end_; }
  // The leader contradicts committed_end(), which is disputed from now on. This is a fault.
  void refuse_leader(const std::string& evidence);
  void end_dispute() { set_committed_end({committed_end_.end}); }
  // A snapshot that this node has written. Retention keeps the records from `delivered` on.
  void add_snapshot(const SnapshotInfo& snapshot, Offset delivered);

  // ---- damage

  struct Read {
    Offset from;
    int64_t max_bytes = 0;
    PageCache cache = PageCache::kUse;
    Offset end{INT64_MAX};
    bool inside_batch = false;       // `from` need not be the first offset of a batch
    bool at_once_if_cached = false;  // the callback may run inside the call
  };
  struct Intact {  // at least one batch
    io::FileRange range;
    Buffer batches;
    Offset next;
  };
  using ReadDone = std::move_only_function<void(const Result<Intact>&)>;
  // Needs available(), and a record at `from`. CORRUPT_MESSAGE: the first batch is damaged, which has been reported.
  void read_intact(const Read& read, ReadDone done, const std::shared_ptr<ColdRead>& answered = nullptr);
  // SNAPSHOT_NOT_FOUND: it is damaged, which has been reported, or retention has removed it.
  void check_snapshot(const OffsetAndEpoch& id, PageCache cache, LogOwner::Done done);
  void report_damage(Offset at, const std::string& cause);
  // Without a handler, damage is a fault.
  void on_damage(std::move_only_function<void(const ports::Damage&)> handler) {
    on_damage_ = std::move(handler);
  }
  bool damaged() const { return damaged_; }  // from a report until reopen()
  uint64_t snapshots_written() const { return snapshots_written_; }
  // Needs available(). Resigns, runs `repair` in the pool, and recovers the files as a start does. `done` runs inside an input.
  using FileRepair = std::function<Status(const OffsetAndEpoch& flushed_end)>;
  void reopen(FileRepair repair, io::Task done);
  const OffsetAndEpoch& flushed_end() const { return flushed_.get(); }
  bool lacks_records() const { return !is_up_to_date(end_, flushed_end()); }  // R8
  void forget_lost_records();

  // After RaftCore::stop(): waits for all disk work, then syncs and closes the log.
  void close(io::Task done);

 private:
  struct Appended {
    Offset base;
    Buffer batch;
  };

  void own(std::unique_ptr<Log> log);
  void report(const ports::Damage& damage);
  void run_reopen(FileRepair repair, io::Task done);
  void note_flushed_end(Offset end);
  void set_committed_end(const CommittedEnd& committed);
  void sync_flushed_end_later();
  void on_log_end();
  void note_voters(Bytes batches);
  void update_voters();
  void flush_soon();
  void on_flushed(const Status& status);
  OffsetAndEpoch with_epoch(Offset end) const;
  void witness_flush();
  void witness_again(const Error& error);
  bool shares_the_vote() const;
  void on_durable(Offset end);
  void acquire(io::Task input);
  void run_truncation(const OffsetAndEpoch& new_end, LogOwner::Operation operation, io::Task then);

  std::optional<OffsetAndEpoch> first_snapshot_to_keep() const;
  void delete_segments(Offset start, Offset delivered);
  void remove_segments(const std::shared_ptr<SegmentRemoval>& removal);
  void retention_failed(const Error& error);
  void remove_snapshots_before(const OffsetAndEpoch& keep);

  RaftCore& core_;
  Events events_;
  std::string directory_;
  OffsetAndEpoch end_;
  Offset durable_;
  Offset committed_;
  CommittedEnd committed_end_;
  Offset start_while_detached_;
  std::vector<SnapshotInfo> snapshots_;
  VoterHistory history_;
  std::deque<Appended> appended_;
  bool flush_posted_ = false;
  bool deleting_segments_ = false;
  FileCache files_{8};
  std::optional<LogOwner> owner_;  // never empty; reopen() replaces it
  FlushedEnd flushed_;
  io::Timer flushed_sync_;
  std::move_only_function<void(const ports::Damage&)> on_damage_;
  bool damaged_ = false;
  bool reopening_ = false;  // the files may no longer be those of the open log
  io::Timer reopen_retry_;
  uint64_t snapshots_written_ = 0;
};

}  // namespace moldau
