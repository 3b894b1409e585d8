// Partition: one replica that this broker hosts: its log, and its part in the partition: leader, follower, or none.
// Owner: the partition's lane. The partition has the role and the high watermark. Its parts own the rest: LogOwner (flushes, background
// tasks, truncation), AppendQueue, AckWaits, DeleteWaits and PartitionMaintenance.
//
// Invariants
//   P1  only a leader appends what clients send; a follower appends only what was fetched in its leader epoch
//   P2  no client reads beyond the high watermark; a follower reads to the end of what the leader shows
//   P3  none of its own callbacks holds it; after retire(), its host holds it until its last task has ended
//   P4  while the log is being cut it is away: nothing is read or appended, nothing else begins, and a change of the part
//       waits (when_back)
//   P5  no wait for an offset outlasts a cut: other records may stand there afterwards
//   P6  what flush.messages wants durable counts towards no leader's high watermark before it is, also in a later epoch
//   P7  nothing is appended while the checkpoint files may name offsets beyond the log's end: after a crash, new records there
//       would count as durable and committed
//   P8  DeleteRecords is acknowledged, and a follower reports a log start offset, only when that is in the checkpoint
//   P9  while it is paused, the log's files neither change nor are read
//   P10 whatever changes a settled outcome of read() is reported to the watches, before a client can hear of it
#pragma once
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/owner/log_owner.h"
#include "log/state/producer_refusals.h"
#include "ports/partitions.h"
#include "ports/traffic.h"
#include "record/produce_validator.h"
#include "replication/follower.h"
#include "replication/leader.h"
#include "replication/partition/partition_maintenance.h"
#include "replication/replica/partition_host.h"
#include "replication/uncommitted_bytes.h"
#include "replication/waits/ack_waits.h"
#include "replication/waits/append_queue.h"
#include "replication/waits/delete_waits.h"
#include "replication/waits/fetch_watch.h"
#include "replication/waits/growth_listeners.h"
#include "replication/waits/weak_list.h"

namespace moldau {

// What a topic's configuration means for its partitions.
struct TopicOptions {
  LogOptions log;
  ProduceRules rules;  // but for the request and the moment
  int32_t min_insync_replicas = 1;
  int32_t quorum_required_acks = 0;  // 0: off
  bool quorum_acks_opt_in = false;
};

// Who gets an outcome that isn't there yet. Asked only then, so that the common case costs nothing.
template <class Outcome>
class Later {
 public:
  virtual std::move_only_function<void(Outcome)> take() = 0;

 protected:
  ~Later() = default;
};

template <class Outcome>
class LaterCallback final : public Later<Outcome> {
 public:
  explicit LaterCallback(std::move_only_function<void(Outcome)> done) : done_(std::move(done)) {}
  std::move_only_function<void(Outcome)> take() override { return std::move(done_); }

 private:
  std::move_only_function<void(Outcome)> done_;
};

struct BundledAppend;

// The control batch of a marker, without its offset.
std::string build_marker_batch(const TransactionMarker& marker, WallMs now_ms);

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
  Log& log() const { return owner_.log(); }
  io::BlockingPool& pool() const { return owner_.pool(); }  // of its log directory
  const TopicOptions& options() const { return options_; }
  bool has_log() const { return owner_.attached() && !truncating(); }  // until take_log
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
  // Call lead() or follow() next, in the same task and from the same metadata: a leader gets its min ISR only together with its
  // ISR. With one new and the other old, it could commit records that an eligible replica lacks.
  void set_options(TopicOptions options);
  // Runs the task once the log is not away: mostly at once.
  void when_back(io::Task task);
  LogPosition position() const;

  // ---- requests
  // The outcome, or nothing if `later` will get it: flush.messages demands that it is durable first, or acks=-1 that the
  // in-sync replicas have it, or it is queued (append_queue.h). REQUEST_TIMED_OUT: whether it will be committed isn't known.
  using AppendLater = Later<ports::AppendOutcome>;
  std::optional<ports::AppendOutcome> append(const AppendCall& call, AppendLater& later);
  // As append() for each, with one write to the log. False if one of them needs more than that, or is refused or a duplicate:
  // then none was appended.
  bool append_together(std::span<BundledAppend> appends);
  // As append(), for a request with a transactional id. The first batch of a transaction waits for verify().
  std::optional<ports::AppendOutcome> append_transactional(const AppendCall& call,
                                                           const std::string& transactional_id,
                                                           AppendLater& later);
  // As append() with acks=-1. The log refuses a marker with an outdated producer epoch or coordinator epoch.
  std::optional<ports::AppendOutcome> append_marker(const TransactionMarker& marker, int32_t timeout_ms,
                                                    AppendLater& later);

  // Whether the coordinator has to confirm the transaction before the producer may write here.
  bool needs_verification(ProducerIdAndEpoch producer, AddMode mode) const;
  // Only if it needs_verification(). `done` runs in a later task, with the guard that the append has to present.
  using VerifyDone = std::move_only_function<void(ErrorCode, VerificationGuard)>;
  void verify(TransactionalWriter writer, int32_t sequence, VerifyDone done);

  // A batch that this node itself has made: a coordinator's records or a marker. It is written as it is but for offset and
  // epoch, and has no sequence. Returns its end: it is committed once high_watermark() has reached that. Errors:
  // NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, and the log's.
  Result<Offset> append_own(MutableBytes batch, VerificationGuard guard = kNoVerificationGuard,
                            int16_t transaction_version = 0);

  struct Read {
    ports::FetchOutcome outcome;
    std::shared_ptr<ColdRead> cold;  // run it in the pool, then read again with it
  };
  struct ReadLimits {
    int64_t max_bytes;
    bool min_one_message;
    bool first;  // of the fetch: what a follower asks for tells how far it is; what it waited for doesn't
    int64_t max_copied = 0;  // records up to this length may come from the tail cache, as FetchOutcome::copy
  };
  Read read(const ports::FetchRequest& request, const ports::FetchPart& part, const ReadLimits& limits,
            const std::shared_ptr<ColdRead>& answered = nullptr);
  // P10. A watch is added for each read, unless it is still listed.
  void add_watch(const std::shared_ptr<FetchWatch>& watch) {
    (watch->replica() == kNoBroker ? consumer_watches_ : follower_watches_).add(watch);
  }
  // Something other than records has changed. Fetches report it when they respond, but go on waiting.
  void note_change();
  // Waiting fetches read again at once, and all watches are dropped.
  void release_fetches();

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

  // Told when the high watermark has risen.
  void add_listener(std::weak_ptr<GrowthListener> listener) { listeners_.add(std::move(listener)); }

  // ---- as a leader of followers
  // Proposes to let go of followers that lag; now and then.
  void shrink_isr();
  // After the host's shutting_down has changed.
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
    Offset removal_bound{-1};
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
  void flush(LogOwner::Done done) { owner_.flush(std::move(done)); }
  // Lets go of segments that retention.ms, retention.bytes and log start no longer keep.
  void retain(io::Task done) { maintenance_.retain(std::move(done)); }
  // What compaction finds here; nullopt: nothing, or it is under way, or the log can't be compacted.
  void find_dirty(PartitionMaintenance::CandidateDone done) { maintenance_.find_dirty(std::move(done)); }
  // Compacts what find_dirty has told; `done` with true if something was.
  void clean(const DirtySection& section, const CleaningOptions& how, CleaningRate rate,
             PartitionMaintenance::CleanDone done) {
    maintenance_.clean(section, how, std::move(rate), std::move(done));
  }
  AssignmentContinuity& continuity() { return compaction_.continuity(); }
  int64_t held_removals() const { return compaction_.held(); }
  const LogOptions& log_options() const { return options_.log; }
  bool lacks_disk_space() const { return lacks_disk_space_; }  // at its last append
  void report_broken(const Error& error) const;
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
  // and the partition keeps its role. Fetches get no records, append_own is refused, and retirement waits. Appends are queued.
  // Callers hold back find_offset and a follower's calls with when_resumed.
  void pause(io::Task idle);
  void resume();
  bool paused() const { return owner_.held_for(LogOwner::Purpose::kMove); }
  void when_resumed(io::Task task);  // at once if it isn't paused
  // Calls `ready`, in a task of its own, once no work is under way; then the log may be taken. No new works begin.
  void retire(io::Task ready);
  std::unique_ptr<Log> take_log() { return owner_.take(); }
  // For a lane that is torn down: its callers' callbacks may hold the partition.
  void drop_callbacks() { owner_.drop_callbacks(); }

 private:
  using Ack = AckWaits::Request;

  struct CheckpointProgress {  // P7, P8
    uint64_t requested = 0;    // counts requests
    uint64_t written = 0;      // the latest of them that the files hold
    uint64_t appends_wait_for = 0;
    Offset log_start{0};               // in the file
    Checkpointed during_truncation{};  // reported while the log can't be asked

    bool holds_appends() const { return written < appends_wait_for; }
    void hold_appends() { appends_wait_for = ++requested; }
  };
  struct Written {
    ports::AppendOutcome outcome;
    Offset end{0};
  };

  bool truncating() const { return owner_.held_for(LogOwner::Purpose::kTruncation); }  // P4
  bool unavailable() const { return owner_.retiring() || truncating(); }               // requests are refused
  bool must_flush_first() const {
    return log().unflushed() >= std::max<int64_t>(options_.log.flush_messages, 1);
  }

  // partition.cc
  ErrorCode check_epoch(LeaderEpoch current_leader_epoch) const;
  ErrorCode check_leader(LeaderEpoch current_leader_epoch) const;
  ports::KnownLeader known_leader() const { return {leader_id_, epoch_}; }
  void stop_leading();
  void abandon_waits();
  void tell_listeners();
  void count_idle_fetches();
  void tell_consumers(int64_t bytes, bool last = false);
  void tell_followers(int64_t bytes, bool last = false);
  void show(Offset end);  // what is below counts towards the high watermark
  void grown();
  void on_flushed(const Status& status);
  void propose(const std::optional<IsrChange>& change) const;
  Leader::Rules leader_rules() const {
    return {options_.min_insync_replicas, host_->max_lag, options_.quorum_required_acks, host_->shutting_down,
            options_.quorum_acks_opt_in};
  }
  void review_members();

  // partition_append.cc
  std::optional<ports::AppendOutcome> append_or_queue(const AppendCall& call, AppendLater& later);
  std::optional<ports::AppendOutcome> refuse_append(const AppendCall& call) const;
  ProduceRules rules_for(const AppendCall& call) const;
  ports::AppendOutcome failed_append(Error error) const;
  std::optional<ports::AppendOutcome> queue_append(QueuedAppend append, AppendLater& later);
  void drain_appends();
  void finish_queued(Written written);
  std::optional<Written> write(const AppendCall& call, ProduceVerdict& verdict, OpenFiles open_files);
  bool may_overtake(const AppendCall& call) const;
  void note_refusal(const AppendCall& call, ErrorCode error);
  void note_append(const Result<AppendResult>& appended);
  void append_failed(const Error& error);
  std::optional<ports::AppendOutcome> acknowledge(const AppendCall& call, Written written,
                                                  AppendLater& later);
  bool is_decided(const Ack& ack, ports::AppendOutcome& outcome) const;
  void count(const metrics::ProduceTraffic& more);

  // partition_transactions.cc
  void drain_unverified(ProducerId producer);
  void release_unverified(AppendQueue& queue, ErrorCode verification);

  // partition_read.cc
  Offset readable_end(const ports::FetchRequest& request) const;
  ErrorCode check_reader(const ports::FetchRequest& request, const ports::FetchPart& part) const;
  bool diverges(const ports::FetchPart& part, ports::FetchOutcome& outcome) const;
  bool is_held_back(const ports::FetchRequest& request) const;
  bool is_settled(const ports::FetchRequest& request, const ports::FetchPart& part,
                  const ports::FetchOutcome& outcome) const;
  void read_log(const ports::FetchRequest& request, const ports::FetchPart& part, const ReadLimits& limits,
                const std::shared_ptr<ColdRead>& answered, Read& read);
  void on_follower_fetch(const ports::FetchRequest& request, const ports::FetchPart& part,
                         ports::FetchOutcome& outcome);
  Offset low_watermark() const;

  // partition_follow.cc
  bool follows(LeaderEpoch epoch) const { return !leader_ && !unavailable() && epoch == epoch_; }
  void append_batches(Fetched fetched, OpenFiles open_files, FollowDone done);
  void append_after_open(Fetched fetched, FollowDone done);
  void follow_high_watermark(Offset leaders);
  void cut(LogOwner::Operation how, FollowDone done);
  void cut_done(Status status, FollowDone done);

  // partition_checkpoint.cc
  void request_checkpoint(io::Task done);
  void checkpoint_log_start(io::Task done);
  Error appends_held() const;
  void wait_for_log_start(ports::DeleteAnswer answer, Instant deadline, DeleteWaits::Done done);
  Followed followed() const;

  std::shared_ptr<PartitionHost> host_;
  Identity identity_;
  TopicOptions options_;
  LogOwner owner_;
  CoordinatedCompaction compaction_{*host_};
  PartitionMaintenance maintenance_{*this, *host_, owner_, compaction_};
  CheckpointProgress checkpoint_;
  bool lacks_disk_space_ = false;

  LeaderEpoch epoch_ = kNoLeaderEpoch;
  BrokerId leader_id_ = kNoBroker;
  std::optional<Leader> leader_;
  Offset high_watermark_{0};  // while not leading
  UncommittedBytes uncommitted_;
  io::Timer review_timer_;
  metrics::ProduceTraffic traffic_;

  AppendQueue appends_{host_->lane, host_->queued_append_bytes};
  std::map<ProducerId, AppendQueue>
      unverified_;  // batches that wait for their coordinator; no queue is empty
  ProducerRefusals refusals_;
  ProducerRefusals retriable_refusals_;  // also those from before this leader epoch
  AckWaits ack_waits_{host_->lane};
  DeleteWaits follower_deletions_{host_->lane, [this] { return low_watermark(); }};
  DeleteWaits checkpoint_deletions_{host_->lane, [this] { return checkpoint_.log_start; }};  // P8
  WeakList<GrowthListener> listeners_;
  WeakList<FetchWatch> consumer_watches_, follower_watches_;
  io::Task when_flushed_;  // of durable_position: outlasts flushes that fail
  io::Lifetime lifetime_;
};

}  // namespace moldau
