// PartitionAppender: the leader's appends to one partition, and their acknowledgements. Owner: the partition's lane.
//
//   admit ──► validate ──► write ──► flush, if flush.messages demands it ──► make visible ──► wait for replicas, with acks=-1
//                │           │
//                └───────────┴──► AppendQueue, if the step needs the pool
#pragma once
#include "log/state/producer_refusals.h"
#include "replication/replica/missing_markers.h"
#include "replication/replica/partition_checkpoint.h"

namespace moldau {

using AppendLater = Later<ports::AppendOutcome>;

// One request of a bundle. The outcome is either stored here, or passed to the callback that take() returns.
struct BundledAppend final : AppendLater {
  BundledAppend(io::Lane& lane, ports::AppendRequest request, ports::AppendDone callback);
  std::move_only_function<void(ports::AppendOutcome)> take() override;
  static void complete(ports::AppendDone done, ports::AppendOutcome outcome);

  io::Lane* from;
  Buffer frame;  // call.batches points into it
  TopicPartition partition;
  AppendCall call;
  ports::AppendDone done;
  std::optional<ports::AppendOutcome> outcome;
};

// The control batch of a marker, without its offset.
std::string build_marker_batch(const TransactionMarker& marker, WallMs now_ms);

class PartitionAppender {
 public:
  static constexpr size_t kMaxWriteBytes = 136 << 10;  // of batches that are written together

  PartitionAppender(PartitionLog& owner, PartitionRole& role, const PartitionCheckpoint& checkpoint)
      : owner_(owner), role_(role), checkpoint_(checkpoint) {}

  // The outcome, or nothing if `later` will get it: flush.messages demands that it is durable first, or acks=-1 that the
  // in-sync replicas have it, or it is queued (append_queue.h). REQUEST_TIMED_OUT: whether it will be committed isn't known.
  std::optional<ports::AppendOutcome> append(const AppendCall& call, AppendLater& later);
  // As append() for each, with one write to the log. False if one of them needs more than that, or is refused or a duplicate:
  // then none was appended.
  bool append_together(std::span<BundledAppend> appends);
  // As append() with acks=-1. The log refuses a marker with an outdated producer epoch or coordinator epoch.
  std::optional<ports::AppendOutcome> append_marker(const TransactionMarker& marker, int32_t timeout_ms,
                                                    AppendLater& later);
  // A batch that this node itself has made: a coordinator's records or a marker. It is written as it is but for offset and
  // epoch, and has no sequence. Returns its end: it is committed once high_watermark() has reached that. Errors:
  // NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, and the log's.
  Result<Offset> append_own(MutableBytes batch, VerificationGuard guard = kNoVerificationGuard,
                            int16_t transaction_version = 0);
  // The topic was undeleted in the leader epoch `first`. Appends those markers whose producers have a transaction open since before.
  void on_undeleted(LeaderEpoch first, std::span<const TransactionMarker> markers);

  bool has_room_for(const AppendCall& call) const { return appends_.has_room_for(call); }
  // Counts a request, and remembers its batch if it was refused. append() calls this itself.
  void note_request(const AppendCall& call, ErrorCode error);
  const metrics::ProduceTraffic& traffic() const { return traffic_; }

  void begin_epoch() {
    refusals_ = ProducerRefusals(host_.lane.clock().now());
    missing_markers_ = {};
    epoch_start_ = log().log_end();
  }
  void abandon_waits() { appends_.abandon(role_.known_leader()); }
  // Forgets producers that have been idle for producer.id.expiration.ms.
  void expire_producers();

 private:
  using Ack = AckWaits::Request;
  struct Written {
    ports::AppendOutcome outcome;
    Offset end{0};
  };

  Log& log() const { return owner_.log(); }
  std::optional<ports::AppendOutcome> append_or_queue(const AppendCall& call, AppendLater& later);
  std::optional<ports::AppendOutcome> refuse_append(const AppendCall& call) const;
  ProduceRules rules_for(const AppendCall& call) const;
  ports::AppendOutcome failed_append(Error error) const;
  std::optional<ports::AppendOutcome> queue_append(QueuedAppend append, AppendLater& later);
  std::shared_ptr<SchemaCheck> new_schema_check(const AppendCall& call) const;
  void conclude(const SchemaCheck::Pass& pass, ProduceVerdict& verdict);
  bool finish_verdict(QueuedAppend& next);
  void drain_appends();
  void finish_queued(Written written);
  std::optional<Written> write(const AppendCall& call, ProduceVerdict& verdict, OpenFiles open_files);
  bool may_overtake(const AppendCall& call) const;
  bool may_follow_missing(const SequencedBatch& batch) const;
  bool may_return_from_namesake(Bytes batches) const;
  void note_appended(Bytes batch);
  bool awaits_producer_state();
  void note_refusal(const AppendCall& call, ErrorCode error);
  std::optional<ports::AppendOutcome> acknowledge(const AppendCall& call, Written written,
                                                  AppendLater& later);
  bool is_decided(const Ack& ack, ports::AppendOutcome& outcome) const;
  void count(const metrics::ProduceTraffic& more);

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  const PartitionCheckpoint& checkpoint_;
  metrics::ProduceTraffic traffic_;
  Offset epoch_start_{0};
  LeaderEpoch undeleted_in_ = kNoLeaderEpoch;
  AppendQueue appends_{host_.lane, host_.queued_append_bytes};
  ProducerRefusals refusals_;
  ProducerRefusals retriable_refusals_;  // also those from before this leader epoch
  MissingMarkers missing_markers_;
  LeaderEpoch stale_in_ = kNoLeaderEpoch;
  Instant stale_since_;
};

}  // namespace moldau
