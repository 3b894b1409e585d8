// Partition: one replica that this broker hosts: its log, and its part in the partition: leader, follower, or none.
// Owner: the partition's lane. Requests are in partition.cc and partition_read.cc, what a follower does in
// partition_follow.cc, flush, retention and compaction in partition_upkeep.cc, waiting for checkpoints in
// partition_checkpoint.cc.
//
// Invariants
//   P1  only a leader appends what clients send; a follower appends only what was fetched in its leader epoch
//   P2  no client reads beyond the high watermark; a follower reads to the end of what the leader shows
//   P3  it lives until its last work in the pool has come back (works hold it)
//   P4  while the log is being cut it is away: nothing is read or appended, nothing else begins, and a change of the part
//       waits (when_back)
//   P5  no wait for an offset outlasts a cut: other records may stand there afterwards
//   P6  what flush.messages wants durable counts towards no leader's high watermark before it is, also in a later epoch
//   P7  nothing is appended while the checkpoint files may name offsets beyond the log's end: after a crash, new records there
//       would count as durable and committed
//   P8  DeleteRecords is acknowledged, and a follower reports a log start offset, only when that is in the checkpoint
//   P9  while it is paused, the log's files neither change nor are read
#pragma once
#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/blocking_pool.h"
#include "log/cleaner/clean_choice.h"
#include "log/log.h"
#include "metrics/traffic.h"
#include "ports/partitions.h"
#include "record/produce_validator.h"
#include "replication/follower.h"
#include "replication/leader.h"
#include "replication/partition/ack_waits.h"
#include "replication/partition/cleaning_run.h"
#include "replication/partition/delayed_removals.h"
#include "replication/partition/partition_host.h"
#include "replication/uncommitted_bytes.h"

namespace moldau {

// What a topic's configuration means for its partitions.
struct TopicOptions {
  LogOptions log;
  ProduceRules rules;  // but for the request and the moment
  int32_t min_insync_replicas = 1;
  int32_t quorum_required_acks = 0;  // 0: off
};

// Somebody who waits for a partition to grow. Called on the partition's lane.
class GrowthListener {
 public:
  virtual ~GrowthListener() = default;
  virtual void on_growth(int64_t bytes) = 0;  // more can be read
  virtual void on_change() = 0;               // of leadership: read again, there may be an error to tell
};

// Who gets an outcome that isn't there yet. Asked only then, so that the common case costs nothing.
template <class Outcome>
class Later {
 public:
  virtual std::move_only_function<void(Outcome)> take() = 0;

 protected:
  ~Later() = default;
};

class Partition : public std::enable_shared_from_this<Partition> {
 public:
  struct Identity {
    TopicPartition id;
    std::string topic;  // its name
    std::string text() const { return topic + "-" + std::to_string(id.partition.value); }
  };

  Partition(std::shared_ptr<PartitionHost> host, Identity identity, TopicOptions options,
            std::unique_ptr<Log> log);

  const Identity& identity() const { return identity_; }
  Log& log() { return *log_; }
  const TopicOptions& options() const { return options_; }
  bool has_log() const { return log_ != nullptr && !cutting_; }  // until take_log
  bool leads() const { return leader_.has_value(); }
  const metrics::ProduceTraffic& traffic() const { return traffic_; }
  Offset high_watermark() const { return leader_ ? leader_->high_watermark() : high_watermark_; }
  const std::optional<Leader>& leader() const { return leader_; }
  size_t waiting_acks() const { return ack_waits_.size(); }

  // ---- what the metadata log says; with has_log() only, otherwise ask when_back() first
  // Begins to lead, or is elected again, or the partition has changed within the epoch. `known_high_watermark`: high_watermark()
  // or, of a log that was just opened, the checkpoint's.
  void lead(Leader::Term term, Offset known_high_watermark);
  // Somebody else leads, or nobody (kNoBroker). True if the leader epoch is a new one: fetching begins anew.
  bool follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark);
  void set_options(TopicOptions options);
  // Runs the task once the log is not away: mostly at once.
  void when_back(io::Task task);
  LogPosition position() const;

  // ---- requests
  struct AppendCall {
    MutableBytes batches;
    int16_t acks;
    int16_t produce_version;
    int32_t timeout_ms = 0;
    AckPolicy policy{};  // with acks=-1
  };
  // The outcome, or nothing if `later` will get it: flush.messages demands that it is durable first, or acks=-1 that the
  // in-sync replicas have it. REQUEST_TIMED_OUT: it is in the log, and whether it will be committed isn't known.
  using AppendLater = Later<ports::AppendOutcome>;
  std::optional<ports::AppendOutcome> append(const AppendCall& call, AppendLater& later);

  // A batch that this node itself has made: a coordinator's records. Written as it is but for offset and epoch; nothing is
  // known of its producer. The end of it: committed once high_watermark() has reached that. Errors:
  // NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, MESSAGE_TOO_LARGE, and the log's.
  Result<Offset> append_own(MutableBytes batch);

  struct Read {
    ports::FetchOutcome outcome;
    std::shared_ptr<ColdRead> cold;  // run it in the pool, then read again with it
  };
  struct ReadLimits {
    int64_t max_bytes;
    bool min_one_message;
    bool first;  // of the fetch: what a follower asks for tells how far it is; what it waited for doesn't
  };
  Read read(const ports::FetchRequest& request, const ports::FetchPart& part, const ReadLimits& limits,
            const std::shared_ptr<ColdRead>& answered = nullptr);
  // The offset up to which it may be read; and whether it may be read here at all.
  Offset readable_end(const ports::FetchRequest& request) const;
  bool serves(const ports::FetchRequest& request) const {
    return has_log() && !retired_ && (leader_ || request.any_replica);
  }

  // The answer, or nothing if the search runs in the pool and `later` will get it.
  std::optional<ports::OffsetAnswer> find_offset(const ports::OffsetQuery& query,
                                                 Later<ports::OffsetAnswer>& later);
  ports::EpochAnswer end_offset_for_epoch(const ports::EpochQuery& query) const;

  // Nothing if `later` will get it: the other replicas that are alive delete them too, with their next fetches.
  std::optional<ports::DeleteAnswer> delete_records(const ports::DeleteQuery& query,
                                                    Later<ports::DeleteAnswer>& later);
  // As delete_records, and waits for the checkpoint (P8): REQUEST_TIMED_OUT if it can't be written in time.
  std::optional<ports::DeleteAnswer> delete_records_durably(const ports::DeleteQuery& query,
                                                            Later<ports::DeleteAnswer>& later);
  ports::ProducersAnswer describe_producers() const;

  // Told when the high watermark has moved; `log_end`: when records were appended, whoever has them yet.
  void add_listener(std::weak_ptr<GrowthListener> listener, bool log_end = false);

  // ---- as a leader of followers
  // Proposes to let go of followers that lag; now and then.
  void shrink_isr();
  // After the options or the host's shutting_down have changed.
  void update_rules();
  void on_isr_answer(uint64_t number, const IsrAnswer& answer);

  // ---- as a follower; `epoch` is the one that was fetched in. `done` with where the log ends then, or the error:
  // NOT_LEADER_OR_FOLLOWER if it follows another epoch by now or is about to go, CORRUPT_MESSAGE, INVALID_RECORD, or
  // KAFKA_STORAGE_ERROR.
  struct Followed {
    ErrorCode error = ErrorCode::kNone;
    LogPosition position{};
    bool log_start_pending = false;  // position.start will rise once the checkpoint is written
  };
  using FollowDone = std::move_only_function<void(Followed)>;
  struct Fetched {
    LeaderEpoch epoch;
    Offset offset;  // where it was fetched from
    Bytes records;  // in `frame`; may end inside a batch
    Buffer frame;
    Offset high_watermark;
    Offset log_start;
  };
  // Once the leader may be told of it (P6). `done` is dropped by the next call, or if the log ends or breaks.
  void durable_position(LeaderEpoch epoch, FollowDone done);
  // After an attempt to checkpoint the log start offset (P8).
  void checkpointed_position(LeaderEpoch epoch, FollowDone done);
  void append_fetched(Fetched fetched, FollowDone done);
  // Cuts what diverges; `leader`: what its log has in common at most.
  void truncate_diverging(LeaderEpoch epoch, EpochEnd leader, FollowDone done);
  // The log lies outside of the leader's.
  void restart_in(LeaderEpoch epoch, LeaderRange leader, FollowDone done);

  // ---- upkeep
  // Makes everything appended so far durable; `done` (may be empty) with the outcome. One at a time: calls
  // that come while one runs share the next, or get NOT_LEADER_OR_FOLLOWER if a cut comes first.
  using FlushDone = std::move_only_function<void(Status)>;
  void flush(FlushDone done);
  // Lets go of segments that retention.ms, retention.bytes and log start no longer keep.
  void retain(io::Task done);
  // What compaction finds here; nullopt: nothing, or it is under way, or the log can't be compacted.
  void find_dirty(std::move_only_function<void(std::optional<CleaningCandidate>)> done);
  // Compacts what find_dirty has told; `done` with true if something was.
  void clean(const DirtySection& section, const CleaningOptions& how, CleaningRate rate,
             std::move_only_function<void(bool)> done);
  const LogOptions& log_options() const { return options_.log; }
  struct Checkpointed {
    Offset recovery_point, high_watermark, log_start;
    std::optional<Offset> cleaned;
    uint64_t request = 0;        // not 0: the partition waits for on_checkpoint
    bool holds_appends = false;  // P7
  };
  Checkpointed checkpointed() const;
  // The outcome of writing what checkpointed() has returned. The caller repeats a write that has failed.
  void on_checkpoint(const Checkpointed& offsets, bool written);
  // P7, for a log that was loaded.
  void hold_appends_until_checkpoint();
  // Forgets producers that have been idle for producer.id.expiration.ms.
  void expire_producers();
  // P9, for a move to another log directory; needs has_log(). `idle` runs once no work is under way. The log stays on the lane
  // and the partition keeps its role. Fetches get no records, append_own is refused, and retirement waits. Callers hold back
  // append, find_offset and a follower's calls with when_resumed.
  void pause(io::Task idle);
  void resume();
  bool paused() const { return paused_; }
  void when_resumed(io::Task task);  // at once if it isn't paused
  // Calls `ready` once no work is under way; then the log may be taken. No new works begin.
  void retire(io::Task ready);
  std::unique_ptr<Log> take_log();

 private:
  using Ack = AckWaits::Request;

  struct DeleteWait {
    Offset to;
    std::move_only_function<void(ports::DeleteAnswer)> done;
    io::Timer timer;
  };

  struct LogStartWait {  // P8
    ports::DeleteAnswer answer;
    std::move_only_function<void(ports::DeleteAnswer)> done;
    io::Timer timer;
  };

  void request_checkpoint(io::Task done);
  void checkpoint_log_start(io::Task done);
  bool holds_appends() const { return checkpoint_written_ < appends_wait_for_; }
  Error appends_held() const;
  void wait_for_log_start(ports::DeleteAnswer answer, Instant deadline,
                          std::move_only_function<void(ports::DeleteAnswer)> done);
  void release_log_start_waits();
  Followed followed() const;

  ErrorCode check_epoch(LeaderEpoch current_leader_epoch) const;
  ErrorCode check_leader(LeaderEpoch current_leader_epoch) const;
  ErrorCode check_reader(const ports::FetchRequest& request, const ports::FetchPart& part) const;
  ports::KnownLeader known_leader() const { return {leader_id_, epoch_}; }
  void stop_leading();
  void tell_change();

  std::optional<ports::AppendOutcome> validate_and_append(const AppendCall& call, AppendLater& later);
  ports::AppendOutcome append_valid(MutableBytes batches, ValidBatch& valid, Offset& end);
  std::optional<ports::AppendOutcome> acknowledge(const std::optional<Ack>& ack, ports::AppendOutcome outcome,
                                                  AppendLater& later);
  bool is_decided(const Ack& ack, ports::AppendOutcome& outcome) const;
  void release_deletions(ErrorCode all);
  Offset low_watermark() const;
  bool must_flush_first() const {
    return log_->unflushed() >= std::max<int64_t>(options_.log.flush_messages, 1);
  }
  void count(const metrics::ProduceTraffic& more);
  void tell_log_start(ports::AppendOutcome& outcome) const;
  void show(Offset end);  // what is below counts towards the high watermark
  using Listeners = std::vector<std::weak_ptr<GrowthListener>>;
  static void tell_growth(Listeners& listeners, int64_t bytes);
  void grown();
  void propose(const std::optional<IsrChange>& change) const;
  Leader::Rules leader_rules() const {
    return {options_.min_insync_replicas, host_->max_lag, options_.quorum_required_acks,
            host_->shutting_down};
  }
  void review_members();

  // What the end of a log is taken from.
  bool diverges(const ports::FetchPart& part, ports::FetchOutcome& outcome) const;
  bool is_held_back(const ports::FetchRequest& request) const;
  bool is_settled(const ports::FetchRequest& request, const ports::FetchPart& part,
                  const ports::FetchOutcome& outcome) const;
  void read_log(const ports::FetchRequest& request, const ports::FetchPart& part, const ReadLimits& limits,
                const std::shared_ptr<ColdRead>& answered, Read& read);
  void on_follower_fetch(const ports::FetchRequest& request, const ports::FetchPart& part,
                         ports::FetchOutcome& outcome);

  bool follows(LeaderEpoch epoch) const { return !leader_ && !retired_ && !cutting_ && epoch == epoch_; }
  void append_batches(Fetched fetched, FollowDone done);
  using Cut = std::move_only_function<Status(Log&, WallMs)>;
  void cut(Cut how, FollowDone done);
  void run_cut(Cut how, FollowDone done);
  void cut_done(Status status, FollowDone done);
  void end_cut(const Followed& outcome, FollowDone done);
  void follow_high_watermark(Offset leaders);

  void start_flush();
  void on_flushed();
  void on_records_synced();
  void flush_within(int64_t ms);  // flush.ms, or after a failure; the earliest call counts
  // Runs a work of the log in the pool, then complete(*this, work).
  template <class Work, class Complete>
  void run_work(Work work, Complete complete) {
    ++works_;
    auto* raw = work.get();
    host_->pool.run(
        host_->lane, [raw] { raw->run(); },
        [self = shared_from_this(), work = std::move(work), complete = std::move(complete)]() mutable {
          complete(*self, std::move(work));
          self->work_done();
        });
  }
  void work_done();
  bool unavailable() const { return retired_ || cutting_; }  // requests are refused
  bool resting() const { return unavailable() || paused_; }  // no new works begin
  void broke(const Error& error) const;
  void append_failed(const Error& error);
  void append_succeeded();
  struct Retention {  // one check on its way
    bool has_rolled = false;
    bool looked_again = false;
    Log::Unflushed unflushed = Log::Unflushed::kKeep;
    io::Task done;
  };
  void flush_and_retain(Retention check);
  void retain_once(Retention check);
  void remove_segments(std::unique_ptr<SegmentRemoval> removal, bool rolled, Retention check);
  void continue_retention(bool rolled, Retention check);
  void retain_later();
  bool cleaned(LogCleaning& cleaning);

  std::shared_ptr<PartitionHost> host_;
  Identity identity_;
  TopicOptions options_;
  std::unique_ptr<Log> log_;
  LeaderEpoch epoch_ = kNoLeaderEpoch;
  BrokerId leader_id_ = kNoBroker;
  std::optional<Leader> leader_;
  Offset high_watermark_{0};     // while not leading
  Listeners listeners_;          // of the high watermark
  Listeners log_end_listeners_;  // followers that wait
  size_t listeners_before_sweep_ = 16;
  UncommittedBytes uncommitted_;
  AckWaits ack_waits_{host_->lane};
  io::Timer review_timer_;
  std::vector<std::shared_ptr<DeleteWait>> deletions_;  // that wait for other replicas
  metrics::ProduceTraffic traffic_;
  std::vector<FlushDone> flush_waiters_;
  bool flushing_ = false;
  io::Timer flush_timer_;
  int64_t flush_timer_ms_ = 0;  // the delay that it was set with
  bool retaining_ = false;
  io::Timer retention_timer_;          // after a shortage
  uint64_t checkpoint_requested_ = 0;  // counts requests
  uint64_t checkpoint_written_ = 0;    // the latest of them that the files hold
  uint64_t appends_wait_for_ = 0;      // P7
  Offset checkpointed_log_start_{0};
  std::vector<std::shared_ptr<LogStartWait>> log_start_waits_;
  io::Timer cut_timer_;    // of a truncation that a shortage has interrupted
  io::Task when_flushed_;  // of durable_position: outlasts flushes that fail
  int works_ = 0;
  bool cutting_ = false;  // P4
  Checkpointed before_cut_{};
  io::Task when_idle_;  // of the cut that waits for works
  std::vector<io::Task> when_back_;
  bool paused_ = false;  // P9
  std::vector<io::Task> when_resumed_;
  std::shared_ptr<CleaningRun> cleaning_;
  bool uncleanable_ = false;  // damage was met; until the log is opened anew
  bool retired_ = false;
  bool had_no_room_ = false;  // at its last append
  io::Task when_retired_;
};

}  // namespace moldau
