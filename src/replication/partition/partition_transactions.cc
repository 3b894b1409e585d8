// Partition: the leader's part in transactions (KIP-890).
//
// The first batch of a transaction waits until the coordinator confirms that this partition belongs to the transaction. Without
// that, a late batch would open a transaction that no coordinator ever ends. The guard covers the time until the append: a marker
// that arrives in between makes it invalid. Later batches of the producer wait behind the first; other producers do not.
#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "record/control_record.h"
#include "replication/partition/partition.h"

namespace moldau {
namespace {

constexpr int16_t kFirstProduceWithAbortable = 11;

std::optional<BatchHeader> transactional_header(Bytes batches) {
  if (batches.size() < kBatchHeaderSize) return std::nullopt;
  const BatchHeader batch(batches.data());
  if (batch.magic() != kMagic2 || !batch.is_transactional() || !batch.has_producer_id()) return std::nullopt;
  return batch;
}

AddMode add_mode_of(const AppendCall& call) {
  return call.produce_version >= kFirstProduceWithImplicitAdd ? AddMode::kImplicit : AddMode::kVerify;
}

// Clients treat the coordinator's codes as fatal in a Produce response, so they get one that they retry.
ports::AppendOutcome unverified_outcome(ErrorCode error, const AppendCall& call) {
  if (error == ErrorCode::kTransactionAbortable && call.produce_version < kFirstProduceWithAbortable)
    error = ErrorCode::kInvalidTxnState;
  if (error == ErrorCode::kInvalidTxnState)
    return {.error = error, .message = "the partition was not added to the transaction"};
  const bool passes = error == ErrorCode::kNetworkException || error == ErrorCode::kNotCoordinator ||
                      error == ErrorCode::kCoordinatorNotAvailable ||
                      error == ErrorCode::kCoordinatorLoadInProgress ||
                      (error == ErrorCode::kConcurrentTransactions && add_mode_of(call) == AddMode::kVerify);
  if (!passes) return {.error = error};
  return {.error = ErrorCode::kNotEnoughReplicas,
          .message = fmt::format("the transaction could not be verified: {}", error_name(error))};
}

}  // namespace

std::string build_marker_batch(const TransactionMarker& marker, WallMs now_ms) {
  return build_end_transaction(
      {.timestamp = now_ms, .producer_id = marker.producer.id, .producer_epoch = marker.producer.epoch},
      {marker.commit, marker.coordinator_epoch});
}

// ---- verification

bool Partition::needs_verification(ProducerIdAndEpoch producer, AddMode mode) const {
  if (!host_->verify_transaction || check_leader(kNoLeaderEpoch) != ErrorCode::kNone) return false;
  if (mode == AddMode::kVerify && !options_.log.transaction_partition_verification) return false;
  const ProducerEntry* known = log().producers().find(producer.id);
  return !known || !known->in_transaction() || known->epoch != producer.epoch;
}

void Partition::verify(TransactionalWriter writer, int32_t sequence, VerifyDone done) {
  ASSERT(host_->lane.inside() && needs_verification(writer.producer, writer.mode));
  if (const ProducerEntry* known = log().producers().find(writer.producer.id);
      known && writer.producer.epoch < known->epoch) {
    return host_->lane.post(
        [done = std::move(done)]() mutable { done(ErrorCode::kInvalidProducerEpoch, kNoVerificationGuard); });
  }
  const VerificationGuard guard =
      log().producers().start_verification(writer.producer.id, sequence, writer.producer.epoch,
                                           writer.mode == AddMode::kImplicit, host_->lane.clock().wall_ms());
  if (is_planted(PlantedBug::kSkipsVerification) && writer.mode == AddMode::kVerify)
    return host_->lane.post([guard, done = std::move(done)]() mutable { done(ErrorCode::kNone, guard); });
  host_->verify_transaction(std::move(writer), {identity_.topic, identity_.id.partition.value},
                            [guard, done = std::move(done)](ErrorCode error) mutable { done(error, guard); });
}

// ---- a client's batches

std::optional<ports::AppendOutcome> Partition::append_transactional(const AppendCall& call,
                                                                    const std::string& transactional_id,
                                                                    AppendLater& later) {
  const auto batch = transactional_header(call.batches);
  if (!batch) return append(call, later);
  const ProducerId producer = batch->producer_id();
  const bool first = !unverified_.contains(producer);
  if (first && !needs_verification({producer, batch->producer_epoch()}, add_mode_of(call)))
    return append(call, later);
  if (!appends_.has_room_for(call)) {
    count({.requests = 1});
    note_refusal(call, ErrorCode::kRequestTimedOut);
    return ports::AppendOutcome{.error = ErrorCode::kRequestTimedOut,
                                .message = identity_.text() + ": too many records are waiting"};
  }
  AppendQueue& queue =
      unverified_.try_emplace(producer, host_->lane, host_->queued_append_bytes).first->second;
  queue.push({.call = call, .done = later.take(), .transactional_id = transactional_id});
  if (first) drain_unverified(producer);
  return std::nullopt;
}

void Partition::drain_unverified(ProducerId producer) {
  AppendQueue& queue = unverified_.at(producer);
  while (QueuedAppend* next = queue.ready()) {
    const BatchHeader batch(next->call.batches.data());
    const ProducerIdAndEpoch sender{producer, batch.producer_epoch()};
    if (!needs_verification(sender, add_mode_of(next->call))) {
      release_unverified(queue, ErrorCode::kNone);
      continue;
    }
    return verify(
        {next->transactional_id, sender, add_mode_of(next->call)}, batch.base_sequence(),
        queue.wait([this, &queue, producer](QueuedAppend& append, ErrorCode error, VerificationGuard guard) {
          append.call.guard = guard;
          release_unverified(queue, error);
          drain_unverified(producer);
        }));
  }
  if (queue.empty()) unverified_.erase(producer);
}

// The outcome is reported in a task of its own, because the caller may send the next batch at once.
void Partition::release_unverified(AppendQueue& queue, ErrorCode verification) {
  const std::shared_ptr<QueuedAppend> first = queue.pop();
  LaterCallback<ports::AppendOutcome> later(std::move(first->done));
  std::optional<ports::AppendOutcome> outcome;
  if (verification == ErrorCode::kNone) {
    outcome = append(first->call, later);
  } else {
    outcome = unverified_outcome(verification, first->call);
    count({.requests = 1});
    note_refusal(first->call, outcome->error);
  }
  if (outcome)
    host_->lane.post(
        [done = later.take(), outcome = std::move(*outcome)]() mutable { done(std::move(outcome)); });
}

// ---- markers

std::optional<ports::AppendOutcome> Partition::append_marker(const TransactionMarker& marker,
                                                             int32_t timeout_ms, AppendLater& later) {
  const WallMs now_ms = host_->lane.clock().wall_ms();
  std::string batch = build_marker_batch(marker, now_ms);
  const AppendCall call{.batches = {reinterpret_cast<uint8_t*>(batch.data()), batch.size()},
                        .acks = -1,
                        .produce_version = 0,
                        .timeout_ms = timeout_ms,
                        .origin = AppendOrigin::kCoordinator,
                        .transaction_version = marker.transaction_version};
  if (auto refusal = refuse_append(call)) return refusal;
  // A marker is neither compressed nor subject to the topic's limits.
  ProduceVerdict verdict = ValidBatch{
      .size = batch.size(), .timestamp_type = options_.rules.timestamp_type, .max_timestamp = now_ms};
  if (appends_.empty() && !paused()) {
    if (auto written = write(call, verdict, OpenFiles::kInPool))
      return acknowledge(call, std::move(*written), later);
  }
  return queue_append({.call = call, .verdict = std::move(verdict)}, later);
}

}  // namespace moldau
