#include "replication/replica/append_verifier.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "replication/replica/mirror_rules.h"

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

// ---- verification

bool AppendVerifier::needs_verification(ProducerIdAndEpoch producer, AddMode mode) const {
  if (owner_.repairing())
    return false;  // a client's batch waits in drain_unverified(), a coordinator's is refused
  if (role_.is_cut_off()) return false;  // the batch is refused
  if (!host_.verify_transaction || role_.check_leader(kNoLeaderEpoch) != ErrorCode::kNone) return false;
  if (mode == AddMode::kVerify && !owner_.options().log.transaction_partition_verification) return false;
  const ProducerEntry* known = log().producers().find(producer.id);
  return !known || !known->in_transaction() || known->epoch != producer.epoch;
}

void AppendVerifier::verify(TransactionalWriter writer, int32_t sequence, VerifyDone done) {
  ASSERT(host_.lane.inside() && needs_verification(writer.producer, writer.mode));
  if (const ProducerEntry* known = log().producers().find(writer.producer.id);
      known && writer.producer.epoch < known->epoch && !is_seal_due(owner_)) {
    // A coordinator that accepts this has lost epochs. It learns that from its marker for this partition.
    if (writer.mode == AddMode::kImplicit)
      host_.verify_transaction(std::move(writer),
                               {owner_.identity().topic, owner_.identity().id.partition.value},
                               [](ErrorCode) {});
    return host_.lane.post(
        [done = std::move(done)]() mutable { done(ErrorCode::kInvalidProducerEpoch, kNoVerificationGuard); });
  }
  const VerificationGuard guard =
      log().producers().start_verification(writer.producer.id, sequence, writer.producer.epoch,
                                           writer.mode == AddMode::kImplicit, host_.lane.clock().wall_ms());
  if (is_planted(PlantedBug::kSkipsVerification) && writer.mode == AddMode::kVerify)
    return host_.lane.post([guard, done = std::move(done)]() mutable { done(ErrorCode::kNone, guard); });
  host_.verify_transaction(std::move(writer), {owner_.identity().topic, owner_.identity().id.partition.value},
                           [guard, done = std::move(done)](ErrorCode error) mutable { done(error, guard); });
}

// ---- a client's batches

std::optional<ports::AppendOutcome> AppendVerifier::append(const AppendCall& call,
                                                           const std::string& transactional_id,
                                                           AppendLater& later) {
  const auto batch = transactional_header(call.batches);
  if (!batch) return appender_.append(call, later);
  const ProducerId producer = batch->producer_id();
  const bool first = !unverified_.contains(producer);
  if (first && !owner_.repairing() &&
      !needs_verification({producer, batch->producer_epoch()}, add_mode_of(call)))
    return appender_.append(call, later);
  if (!appender_.has_room_for(call)) {
    appender_.note_request(call, ErrorCode::kRequestTimedOut);
    return ports::AppendOutcome{.error = ErrorCode::kRequestTimedOut,
                                .message = owner_.name() + ": too many records are waiting"};
  }
  AppendQueue& queue = unverified_.try_emplace(producer, host_.lane, host_.queued_append_bytes).first->second;
  queue.push({.call = call, .done = later.take(), .transactional_id = transactional_id});
  if (first) drain_unverified(producer);
  return std::nullopt;
}

void AppendVerifier::drain_unverified(ProducerId producer) {
  AppendQueue& queue = unverified_.at(producer);
  while (QueuedAppend* next = queue.ready()) {
    if (owner_.repairing())
      return owner_.when_open(queue.wait([this, producer](QueuedAppend&) { drain_unverified(producer); }));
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
void AppendVerifier::release_unverified(AppendQueue& queue, ErrorCode verification) {
  const std::shared_ptr<QueuedAppend> first = queue.pop();
  LaterCallback<ports::AppendOutcome> later(std::move(first->done));
  std::optional<ports::AppendOutcome> outcome;
  if (verification == ErrorCode::kNone) {
    outcome = appender_.append(first->call, later);
  } else {
    outcome = unverified_outcome(verification, first->call);
    appender_.note_request(first->call, outcome->error);
  }
  if (outcome)
    host_.lane.post(
        [done = later.take(), outcome = std::move(*outcome)]() mutable { done(std::move(outcome)); });
}

void AppendVerifier::abandon_waits() {
  for (auto& [producer, queue] : unverified_) queue.abandon(role_.known_leader());
  unverified_.clear();
}

}  // namespace moldau
