// PartitionFollower: makes a follower's log match its leader's, by appending fetched records and truncating those that diverge.
// Owner: the partition's lane.
#pragma once
#include "replication/follower.h"
#include "replication/replica/partition_checkpoint.h"

namespace moldau {

class PartitionFollower {
 public:
  PartitionFollower(PartitionLog& owner, PartitionRole& role, PartitionMaintenance& maintenance,
                    PartitionCheckpoint& checkpoint)
      : owner_(owner), role_(role), maintenance_(maintenance), checkpoint_(checkpoint) {}

  // `epoch` is the one that was fetched in. `done` with where the log ends then, or the error:
  // NOT_LEADER_OR_FOLLOWER if it follows another epoch by now or is about to go, CORRUPT_MESSAGE, INVALID_RECORD, or
  // KAFKA_STORAGE_ERROR.
  struct Followed {
    ErrorCode error = ErrorCode::kNone;
    LogPosition position{};
    bool log_start_pending = false;  // position.start will rise once the checkpoint is written
  };
  using Done = std::move_only_function<void(Followed)>;
  class SyncListener {
   public:
    struct Synced {
      TopicPartition id;
      LeaderEpoch epoch;
      Offset end;
    };
    virtual ~SyncListener() = default;
    virtual void on_synced(const Synced& synced) = 0;
  };
  struct Fetched {
    LeaderEpoch epoch;
    Offset offset;  // where it was fetched from
    Bytes records;  // in `frame`; may end inside a batch
    Buffer frame;
    Offset high_watermark;
    Offset log_start;
    Offset removal_bound{-1};
    // Null: the leader takes a fetch as the acknowledgement of all records before it, so `done` waits for their sync.
    std::shared_ptr<SyncListener> sync_listener = nullptr;
    bool is_in_quorum_isr = false;  // so it may be behind the high watermark
  };
  // The position of the first fetch, once the leader may be told of it (P6). It may first flush, or truncate for NoTailAfterAbsence.
  // `done` is dropped by the next call, or if the log ends or breaks.
  void durable_position(LeaderEpoch epoch, Done done);
  // After an attempt to checkpoint the log start offset (P8).
  void checkpointed_position(LeaderEpoch epoch, Done done);
  void append_fetched(Fetched fetched, Done done);
  // Cuts what diverges; `leader`: what its log has in common at most.
  void truncate_diverging(LeaderEpoch epoch, EpochEnd leader, Done done);
  // The log lies outside of the leader's.
  void restart_in(LeaderEpoch epoch, LeaderRange leader, Done done);
  // Replaces the log by an empty one that continues the remote tier. `done` runs when that is durable.
  void restart_from(LeaderEpoch epoch, Offset log_start, ports::RestartState state, Done done);
  // The same with the state at the end of the remote segment that has the record `last`, unless the log has that record.
  void restart_after(LeaderEpoch epoch, Offset log_start, OffsetAndEpoch last, Done done);

  LogPosition position() const;
  bool has_unflushed_copy() const;  // its first fetch in a leader epoch may end a reassignment
  int64_t lag() const;              // behind the high watermark in the last response of the present leader
  void on_flushed();
  void drop_wait() { when_flushed_ = nullptr; }

 private:
  Log& log() const { return owner_.log(); }
  template <class Step>
  auto resume(LeaderEpoch epoch, Done done, Step step);
  Followed followed() const;
  bool completes_copy(const Fetched& fetched) const;
  void sync_appended(const Fetched& fetched, Done done);
  void respond_when_synced(LeaderEpoch epoch, Done done);
  void flush_copy(LeaderEpoch epoch, Done done);
  void follow_offsets(const Fetched& fetched);
  void advance_log_start(Offset start);
  Followed refuse_for_space(const Fetched& fetched);
  void append_batches(Fetched fetched, OpenFiles open_files, Done done);
  void append_after_open(Fetched fetched, Done done);
  void reject(Offset offset, const std::string& why, Done done);
  void defend_or_truncate(LeaderEpoch epoch, Offset to, Truncation verdict, Done done);
  void defend(LeaderEpoch epoch, Offset to, Truncation verdict, Done done);
  Truncation judge(Offset to, bool may_be_compacted = false) const;
  void truncate(LeaderEpoch epoch, Offset to, TruncatedBatches batches, Done done);
  void postpone_restart(const std::string& why, Done done);
  void cut(LogOwner::Operation how, Done done);
  void cut_done(Status status, Done done);

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  PartitionMaintenance& maintenance_;
  PartitionCheckpoint& checkpoint_;
  io::Task when_flushed_;                        // of durable_position: outlasts flushes that fail
  std::shared_ptr<SyncListener> sync_listener_;  // while records are not acknowledged
  LeaderEpoch listened_epoch_ = kNoLeaderEpoch;
  bool defers_sync_ = false;
  std::pair<Offset, Offset> starts_at_refusal_{};  // of the log and of the checkpoint
  Instant next_check_{};  // before it, the leader gets no further request to check its log
  LeaderEpoch flushed_copy_in_ = kNoLeaderEpoch;
  LeaderEpoch reported_epoch_ = kNoLeaderEpoch;  // its leader has been told of a conflict
  OffsetAndEpoch leaders_high_watermark_{};
  bool syncing_for_log_start_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau
