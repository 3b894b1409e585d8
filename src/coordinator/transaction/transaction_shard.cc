#include "coordinator/transaction/transaction_shard.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"

namespace moldau {
namespace {

constexpr int16_t kMaxEpoch = std::numeric_limits<int16_t>::max();
// Kafka stores this timeout for a transaction that an external coordinator decides (KIP-939).
constexpr int32_t kNoTimeout = std::numeric_limits<int32_t>::max();

bool is_exhausted(ProducerEpoch epoch) {
  return epoch.value >= kMaxEpoch - 1;
}

ProducerEpoch bumped(ProducerEpoch epoch) {
  return epoch.value == kMaxEpoch ? epoch : ProducerEpoch(static_cast<int16_t>(epoch.value + 1));
}

TransactionPlan only_result(ErrorCode error, ProducerIdAndEpoch producer = {}) {
  return {.result = {error, producer}};
}

// The start of every change.
TransactionMetadata successor(const TransactionMetadata& current, TransactionState state, WallMs now_ms) {
  TransactionMetadata next = current;
  next.previous_id = current.producer.id;
  next.state = state;
  next.updated_ms = now_ms;
  return next;
}

ProducerIdAndEpoch producer_after_completion(const TransactionMetadata& ending) {
  if (ending.next_id == kNoProducerId) return ending.producer;
  return {ending.next_id, ProducerEpoch(0)};
}

// Decides the transaction. With version 2 a transaction without partitions can be aborted too.
TransactionPlan decide(const TransactionMetadata& current, bool commit, bool bumps_epoch,
                       const TransactionPlanInput& input) {
  const bool rotates = bumps_epoch && is_exhausted(current.producer.epoch);
  if (rotates && !input.fresh_id) return {.needs_producer_id = true};
  TransactionMetadata next = successor(
      current, commit ? TransactionState::kPrepareCommit : TransactionState::kPrepareAbort, input.now_ms);
  next.client_version = bumps_epoch ? kEpochBumpVersion : int16_t{0};
  next.next_id = rotates ? *input.fresh_id : kNoProducerId;
  if (current.state != TransactionState::kOngoing) next.started_ms = input.now_ms;
  if (bumps_epoch) {
    next.last_epoch = current.producer.epoch;
    next.producer.epoch = bumped(current.producer.epoch);
  }
  const ProducerIdAndEpoch producer = producer_after_completion(next);
  return {.result = {ErrorCode::kNone, producer}, .next = std::move(next)};
}

// The markers of an abort by the coordinator have a higher epoch, so the partitions refuse the producer from then on.
TransactionPlan fence(const TransactionMetadata& current, TransactionPlan::Abort cause,
                      const TransactionPlanInput& input) {
  const bool bumps_epoch = input.feature_level >= kEpochBumpVersion;
  TransactionPlan plan = decide(current, false, bumps_epoch, input);
  if (!plan.next) return plan;
  if (!bumps_epoch) {
    plan.next->producer.epoch = bumped(current.producer.epoch);
    plan.next->last_epoch = kNoProducerEpoch;
  }
  plan.abort = cause;
  plan.result = {ErrorCode::kConcurrentTransactions};
  return plan;
}

// An open transaction shows that the current epoch has reached its producer.
bool retries_epoch_bump(const TransactionMetadata& current, ProducerIdAndEpoch sender) {
  return current.state != TransactionState::kOngoing && sender.epoch == current.last_epoch &&
         (sender.id == current.producer.id || sender.id == current.previous_id);
}

// InitProducerId for an id without a transaction.
TransactionPlan renew_producer(const TransactionMetadata& current, const InitProducer& request,
                               const TransactionPlanInput& input) {
  const bool is_new = current.producer.id == kNoProducerId;
  const ProducerEpoch epoch = current.producer.epoch;
  const bool is_retry = !is_new && request.expected && *request.expected != current.producer;
  TransactionMetadata next = successor(current, TransactionState::kEmpty, input.now_ms);
  next.timeout_ms = request.timeout_ms;
  next.started_ms = -1;
  if (!is_retry) next.last_epoch = request.expected ? request.expected->epoch : kNoProducerEpoch;
  if (is_new || (is_retry ? epoch.value == kMaxEpoch : is_exhausted(epoch))) {
    if (!input.fresh_id) return {.needs_producer_id = true};
    next.producer = {*input.fresh_id, ProducerEpoch(0)};
    if (is_new) next.previous_id = request.expected ? request.expected->id : *input.fresh_id;
  } else if (is_retry) {
    next.previous_id = current.previous_id;  // this response may be lost too
  } else {
    next.producer.epoch = bumped(epoch);
  }
  const ProducerIdAndEpoch producer = next.producer;
  return {.result = {ErrorCode::kNone, producer}, .next = std::move(next)};
}

ErrorCode check_producer(const TransactionMetadata& current, ProducerIdAndEpoch producer) {
  if (current.producer.id != producer.id) return ErrorCode::kInvalidProducerIdMapping;
  if (current.producer.epoch != producer.epoch) return ErrorCode::kProducerFenced;
  return current.is_ending() ? ErrorCode::kConcurrentTransactions : ErrorCode::kNone;
}

bool has_completed_as(const TransactionMetadata& current, bool commit) {
  return current.state == (commit ? TransactionState::kCompleteCommit : TransactionState::kCompleteAbort);
}

TransactionPlan end_with_same_epoch(const TransactionMetadata& current, const EndTransaction& request,
                                    const TransactionPlanInput& input) {
  if (const ErrorCode error = check_producer(current, request.producer); error != ErrorCode::kNone)
    return only_result(error);
  if (current.state == TransactionState::kOngoing) return decide(current, request.commit, false, input);
  // It may be no retry, but end a later transaction that began at a newer coordinator. A replaced one cannot commit this write.
  if (has_completed_as(current, request.commit))
    return {.result = {ErrorCode::kNone, current.producer}, .next = current};
  return only_result(ErrorCode::kInvalidTxnState);
}

// A retry has the epoch before the current one. A request with the current epoch is about a new transaction.
TransactionPlan end_with_epoch_bump(const TransactionMetadata& current, const EndTransaction& request,
                                    const TransactionPlanInput& input) {
  if (current.is_ending()) return only_result(ErrorCode::kConcurrentTransactions);
  const ProducerIdAndEpoch sender = request.producer;
  const bool retry_after_rotation = sender.id == current.previous_id && sender.epoch.value == kMaxEpoch - 1 &&
                                    current.producer.epoch.value == 0;
  if (sender.id != current.producer.id && !retry_after_rotation)
    return only_result(ErrorCode::kInvalidProducerIdMapping);
  if (sender == current.producer) {
    if (request.commit && current.state != TransactionState::kOngoing)
      return only_result(ErrorCode::kInvalidTxnState);
    return decide(current, request.commit, true, input);
  }
  const bool is_retry = retry_after_rotation || sender.epoch.value + 1 == current.producer.epoch.value;
  if (is_retry && has_completed_as(current, request.commit))
    return only_result(ErrorCode::kNone, current.producer);
  if (is_retry && has_completed_as(current, !request.commit)) return only_result(ErrorCode::kInvalidTxnState);
  return only_result(ErrorCode::kProducerFenced);
}

}  // namespace

// ---- state

Status TransactionShard::replay(Bytes key, std::optional<Bytes> value) {
  TRY_ASSIGN(TransactionRecord record, decode_transaction_record(key, value));
  if (record.metadata) {
    apply(record.transactional_id, std::move(*record.metadata));
  } else if (const auto at = ids_.find(record.transactional_id); at != ids_.end()) {
    open_.erase(at->first);
    ids_.erase(at);
  }
  return {};
}

void TransactionShard::apply(std::string_view id, TransactionMetadata metadata) {
  auto at = ids_.find(id);
  if (at == ids_.end()) at = ids_.emplace(id, TransactionMetadata()).first;
  if (metadata.state == TransactionState::kOngoing)
    open_.try_emplace(at->first);
  else
    open_.erase(at->first);
  at->second = std::move(metadata);
}

const TransactionMetadata* TransactionShard::find(std::string_view id) const {
  const auto at = ids_.find(id);
  return at == ids_.end() ? nullptr : &at->second;
}

// ---- requests

TransactionPlan TransactionShard::plan_init(const InitProducer& request,
                                            const TransactionPlanInput& input) const {
  const TransactionMetadata* current = find(request.transactional_id);
  if (!current) return renew_producer({}, request, input);
  if (current->is_ending()) return only_result(ErrorCode::kConcurrentTransactions);
  const auto& expected = request.expected;
  if (expected && *expected != current->producer && !retries_epoch_bump(*current, *expected))
    return only_result(ErrorCode::kProducerFenced);
  if (current->state != TransactionState::kOngoing) return renew_producer(*current, request, input);
  // The client retries, and gets its epoch once the abort is complete.
  TransactionPlan plan = fence(*current, TransactionPlan::Abort::kFenced, input);
  if (plan.next && expected) plan.next->last_epoch = expected->epoch;
  return plan;
}

TransactionPlan TransactionShard::plan_add(const AddPartitions& request,
                                           const TransactionPlanInput& input) const {
  const TransactionalWriter& writer = request.writer;
  const TransactionMetadata* current = find(writer.transactional_id);
  if (!current) return only_result(ErrorCode::kInvalidProducerIdMapping);
  // The producer may already use the id that the completion will give it.
  if (writer.mode != AddMode::kVerify && current->is_ending())
    return only_result(ErrorCode::kConcurrentTransactions);
  if (const ErrorCode error = check_producer(*current, writer.producer); error != ErrorCode::kNone)
    return only_result(error);

  std::vector<size_t> missing;
  for (size_t i = 0; i < request.partitions.size(); ++i)
    if (!current->has(request.partitions[i])) missing.push_back(i);
  if (writer.mode == AddMode::kVerify) return {.result = {.missing = std::move(missing)}};
  const bool is_open = current->state == TransactionState::kOngoing;
  if (is_open && missing.empty()) return {};

  TransactionMetadata next = successor(*current, TransactionState::kOngoing, input.now_ms);
  next.add(request.partitions);
  next.client_version = writer.mode == AddMode::kImplicit ? kEpochBumpVersion : int16_t{0};
  if (!is_open) next.started_ms = input.now_ms;
  return {.next = std::move(next)};
}

TransactionPlan TransactionShard::plan_end(const EndTransaction& request,
                                           const TransactionPlanInput& input) const {
  const TransactionMetadata* current = find(request.transactional_id);
  if (!current) return only_result(ErrorCode::kInvalidProducerIdMapping);
  return request.bumps_epoch ? end_with_epoch_bump(*current, request, input)
                             : end_with_same_epoch(*current, request, input);
}

// ---- the coordinator's own steps

TransactionPlan TransactionShard::plan_completion(std::string_view id,
                                                  const TransactionPlanInput& input) const {
  const TransactionMetadata* current = find(id);
  ASSERT(current && current->is_ending(), "TS1");
  const bool commit = current->state == TransactionState::kPrepareCommit;
  TransactionMetadata next = successor(
      *current, commit ? TransactionState::kCompleteCommit : TransactionState::kCompleteAbort, input.now_ms);
  next.producer = producer_after_completion(*current);
  next.next_id = kNoProducerId;
  next.partitions = std::vector<NamedPartition>();  // frees the memory
  return {.next = std::move(next)};
}

TransactionPlan TransactionShard::plan_retirement(std::string_view id,
                                                  const TransactionPlanInput& input) const {
  const TransactionMetadata& current = *find(id);
  if (current.producer.epoch.value == kMaxEpoch) return {};
  TransactionPlan plan = decide(current, false, false, input);
  plan.next->producer.epoch = ProducerEpoch(kMaxEpoch);
  plan.next->last_epoch = kNoProducerEpoch;
  return plan;
}

void TransactionShard::check_deadlines(WallMs now_ms, Instant now) {
  for (auto& [id, deadline] : open_) {
    if (!deadline.at) {
      const TransactionMetadata& metadata = *find(id);
      const int64_t age_ms = std::clamp<int64_t>(ms_between(metadata.started_ms, now_ms), 0, kNoTimeout);
      deadline.at = now + from_ms(std::max<int64_t>(metadata.timeout_ms - age_ms, 0));
    }
    deadline.has_passed = now > *deadline.at;
  }
}

bool TransactionShard::has_timed_out(std::string_view id, WallMs now_ms) const {
  const auto open = open_.find(id);
  if (open == open_.end()) return false;
  const TransactionMetadata& metadata = *find(id);
  return metadata.timeout_ms != kNoTimeout &&
         (open->second.has_passed || ms_between(metadata.started_ms, now_ms) > metadata.timeout_ms);
}

std::vector<std::string> TransactionShard::timed_out(WallMs now_ms) const {
  std::vector<std::string> out;
  for (const auto& [id, deadline] : open_)
    if (has_timed_out(id, now_ms)) out.push_back(id);
  return out;
}

TransactionPlan TransactionShard::plan_timeout(std::string_view id, const TransactionPlanInput& input) const {
  if (!has_timed_out(id, input.now_ms)) return {};
  return fence(*find(id), TransactionPlan::Abort::kTimedOut, input);
}

TransactionShard::Expired TransactionShard::expired(std::string_view from, size_t max_ids, WallMs now_ms,
                                                    int64_t expiration_ms) const {
  Expired out;
  auto at = ids_.lower_bound(from);
  for (size_t seen = 0; at != ids_.end() && seen < max_ids; ++at, ++seen) {
    const TransactionMetadata& metadata = at->second;
    const bool idle = metadata.state != TransactionState::kOngoing && !metadata.is_ending();
    if (idle && ms_between(metadata.updated_ms, now_ms) >= expiration_ms)
      out.tombstones.push_back(transaction_tombstone(at->first));
  }
  if (at != ids_.end()) out.next = at->first;
  return out;
}

TransactionMarker marker_of(const TransactionMetadata& metadata, LeaderEpoch coordinator_epoch) {
  return {metadata.producer, metadata.state == TransactionState::kPrepareCommit, coordinator_epoch.value,
          metadata.client_version};
}

}  // namespace moldau
