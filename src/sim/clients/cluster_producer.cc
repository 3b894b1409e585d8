#include "sim/clients/cluster_producer.h"

#include <algorithm>
#include <utility>

#include "base/endian.h"
#include "protocol/messages/init_producer_id.h"
#include "record/batch_builder.h"
#include "sim/clients/compression.h"
#include "sim/invariants/allowances.h"

namespace moldau::sim {

void ClusterProducer::on_ready() {
  ready_ = true;
  if (is_idempotent() && id_ == kNoProducerId) return get_producer_id();
  pump();
}

void ClusterProducer::on_lost() {
  ready_ = false;
  for (Batch& batch : window_) batch.sent = batch.failed = false;
  if (is_idempotent()) return;
  for (const Batch& batch : window_) give_up(batch);
  window_.clear();
}

void ClusterProducer::give_up(const Batch& batch) {
  world_.history.push_back(
      {.kind = HistoryEvent::Kind::kUnknown, .operation = batch.operation, .attempts = batch.attempts});
}

// At once: the liveness phase would only miss this producer, and the history not be looked at.
void ClusterProducer::report_forbidden(ErrorCode error) {
  world_.report.violate("history: forbidden", "producer " + std::to_string(options_.client) + " is told " +
                                                  std::string(error_name(error)));
}

void ClusterProducer::get_producer_id() {
  id_ = kNoProducerId;
  next_sequence_ = batches_of_id_ = 0;
  protocol::InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = 60000;
  call(request, 4, [this](const Reply<protocol::InitProducerIdResponse>& reply) {
    if (const auto error = static_cast<ErrorCode>(reply.message.error_code); error != ErrorCode::kNone) {
      if (!is_retriable(error)) report_forbidden(error);
      return lose();
    }
    id_ = ProducerId(reply.message.producer_id);
    epoch_ = ProducerEpoch(reply.message.producer_epoch);
    pump();
  });
}

void ClusterProducer::pump() {
  if (!ready_ || (is_idempotent() && id_ == kNoProducerId) || (!window_.empty() && window_.front().failed))
    return;
  if (has_used_up_id() && window_.empty()) return get_producer_id();
  const size_t limit = is_idempotent() ? static_cast<size_t>(options_.in_flight) : 1;
  while (!stopping_ && !waiting_ && !has_used_up_id() && window_.size() < limit) {
    make_batch();
    waiting_ = world_.prng.chance(batches_of_id_ == 1 ? 30 : options_.pause_percent);
  }
  if (waiting_) {
    pause_ = world_.lane.after(moment(options_.pause_ms), [weak = weak_from_this()] {
      const auto self = std::static_pointer_cast<ClusterProducer>(weak.lock());
      if (!self) return;
      self->waiting_ = false;
      if (self->connection_) self->pump();
    });
  }
  // Sending may fail at once, and what then happens changes the window.
  for (size_t i = 0; connection_ && i < window_.size(); ++i)
    if (!window_[i].sent) send(window_[i]);
}

void ClusterProducer::make_batch() {
  BatchOptions how;
  if (is_idempotent()) {
    how.producer_id = id_;
    how.producer_epoch = epoch_;
    how.base_sequence = next_sequence_;
  }
  how.codec = world_.prng.chance(options_.uncompressed_percent) ? Codec::kNone
                                                                : static_cast<Codec>(world_.prng.below(5));
  if (options_.version < 7 && how.codec == Codec::kZstd) how.codec = Codec::kNone;
  how.level = repeatable_level(how.codec);
  BatchBuilder builder(how);
  HistoryEvent sent{.kind = HistoryEvent::Kind::kSend,
                    .client = options_.client,
                    .partition = options_.target.number,
                    .acks = static_cast<int8_t>(options_.kind == ProducerKind::kLeaderOnly ? 1 : -1),
                    .exactly_once = is_idempotent()};
  const auto records = static_cast<int32_t>(1 + world_.prng.below(3));
  for (int32_t i = 0; i < records; ++i) {
    const int64_t value = world_.next_value++;
    std::string bytes(8 + world_.prng.below(100), 'x');
    if (is_idempotent() && batches_of_id_ == 0 && i == 0)
      bytes.append(static_cast<size_t>(options_.large_record_bytes), 'x');
    store_be(reinterpret_cast<uint8_t*>(bytes.data()), value);
    builder.add(world_.lane.clock().wall_ms(), std::nullopt, as_bytes(bytes));
    sent.records.push_back({.value = value});
  }
  next_sequence_ += records;
  ++batches_of_id_;
  Batch batch;
  batch.operation = world_.begin(std::move(sent));
  batch.bytes = builder.build();
  window_.push_back(std::move(batch));
}

void ClusterProducer::send(Batch& batch) {
  batch.sent = true;
  if (++batch.attempts > 1) world_.rare.met("a batch was sent again");
  protocol::ProduceRequest request;
  request.acks = options_.kind == ProducerKind::kLeaderOnly ? 1 : -1;
  request.timeout_ms = kRequestTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = options_.target.topic;
  topic.partition_data.push_back({options_.target.partition, protocol::Records(as_bytes(batch.bytes))});
  call(request, options_.version,
       [this, operation = batch.operation](const Reply<protocol::ProduceResponse>& reply) {
         on_answer(operation, reply.message);
       });
}

void ClusterProducer::on_acknowledged(int32_t operation, int64_t offset) {
  for (; window_.front().operation != operation; window_.pop_front()) {
    world_.rare.met("a batch was acknowledged by a later one");
    world_.end(window_.front().operation, HistoryEvent::Kind::kDelivered);
  }
  ++acknowledged_;
  last_acknowledged_offset_ = std::max(last_acknowledged_offset_, offset);
  world_.history.push_back({.kind = HistoryEvent::Kind::kAcked,
                            .operation = operation,
                            .offset = offset,
                            .attempts = window_.front().attempts});
  window_.pop_front();
  pump();
}

bool ClusterProducer::may_be_out_of_order(const Batch& batch) {
  const BatchHeader header(as_bytes(batch.bytes).data());
  // A snapshot has only a producer's last batch.
  const bool forgotten = window_.size() > 1 && world_.may_have_forgotten &&
                         world_.may_have_forgotten(options_.target, id_.value,
                                                   header.base_sequence() + header.last_offset_delta());
  if (!forgotten && !world_.has_lost_records(options_.target)) return false;
  allow(world_.rare, forgotten ? Allowance::kForgottenBatch : Allowance::kLostRecords);
  return true;
}

void ClusterProducer::on_answer(int32_t operation, const protocol::ProduceResponse& response) {
  const auto batch = std::ranges::find(window_, operation, &Batch::operation);
  if (batch == window_.end() || response.responses.empty()) return lose();
  if (response.throttle_time_ms > 0) world_.rare.met("produce: throttled");
  const auto& partition = response.responses[0].partition_responses[0];
  const auto error = static_cast<ErrorCode>(partition.error_code);
  if (error == ErrorCode::kNone) return on_acknowledged(operation, partition.base_offset);
  world_.rare.met("produce: " + std::string(error_name(error)));
  const bool out_of_order = error == ErrorCode::kOutOfOrderSequenceNumber;
  const bool follows_failure = out_of_order && batch != window_.begin();
  if (out_of_order && !follows_failure && may_be_out_of_order(*batch)) {
    for (const Batch& each : std::exchange(window_, {})) give_up(each);
    id_ = kNoProducerId;
    return lose();
  }
  if (!is_retriable(error) && !follows_failure) {
    report_forbidden(error);
    stopping_ = true;
    for (const Batch& each : window_) give_up(each);
    window_.clear();
    return;
  }
  batch->failed = true;
  if (std::next(batch) != window_.end() && std::next(batch)->sent) return;  // first the other responses
  if (!is_idempotent() && error == ErrorCode::kNotEnoughReplicas) {
    world_.end(operation, HistoryEvent::Kind::kRefused);
    window_.erase(batch);
  }
  lose();
}

}  // namespace moldau::sim
