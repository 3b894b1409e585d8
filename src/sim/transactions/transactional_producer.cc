#include "sim/transactions/transactional_producer.h"

#include <fmt/format.h>

#include "base/error_code.h"
#include "protocol/messages/add_offsets_to_txn.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/txn_offset_commit.h"
#include "record/batch_builder.h"

namespace moldau::sim {
namespace {

constexpr int32_t kTransactionTimeoutMs = 4000;

template <class Response>
std::optional<int16_t> top_level_error(const Response* response) {
  return response ? std::optional(response->error_code) : std::nullopt;
}

std::string transactional_batch(ProducerIdAndEpoch producer, int32_t sequence, TransactionNumber transaction,
                                WallMs now_ms) {
  BatchBuilder builder({.producer_id = producer.id,
                        .producer_epoch = producer.epoch,
                        .base_sequence = sequence,
                        .transactional = true});
  std::array<uint8_t, 8> value{};
  store_be<int32_t>(value.data(), transaction.producer);
  store_be<int32_t>(value.data() + 4, transaction.number);
  builder.add(now_ms, std::nullopt, Bytes(value));
  return builder.build();
}

}  // namespace

TransactionalProducer::TransactionalProducer(const ClientWorld& world, TransactionLedger& ledger,
                                             TransactionalProducerOptions options)
    : world_(world),
      ledger_(ledger),
      options_(options),
      id_(fmt::format("producer-{}", options.index)),
      coordinator_{Destination::Kind::kTransaction, id_},
      client_(world) {}

// Without epoch bumps, a request that got no response could affect the next transaction. So that producer fences it.
void TransactionalProducer::proceed(std::optional<int16_t> error, Step again, Step next) {
  if (error == 0) return (this->*next)();
  const auto code = static_cast<ErrorCode>(error.value_or(0));
  if (error) world_.rare.met("transaction: " + std::string(error_name(code)));
  const bool repeats = error ? is_retriable(code) : options_.bumps_epoch;
  client_.back_off([this, step = repeats ? again : &TransactionalProducer::init] { (this->*step)(); });
}

void TransactionalProducer::init() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = id_;
  request.transaction_timeout_ms = kTransactionTimeoutMs;
  client_.send(coordinator_, request, 5, [this](const protocol::InitProducerIdResponse* response) {
    if (response) producer_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
    sequence_ = 0;
    proceed(top_level_error(response), &TransactionalProducer::init, &TransactionalProducer::begin);
  });
}

void TransactionalProducer::begin() {
  stopped_ = stopping_ && !options_.ends_open;
  if (stopped_) return;
  batch_ =
      transactional_batch(producer_, sequence_, {options_.index, ++number_}, world_.lane.clock().wall_ms());
  partition_ = 0;
  client_.pause(world_.prng.chance(50) ? 1 : 300,
                [this] { options_.bumps_epoch ? produce() : add_partitions(); });
}

void TransactionalProducer::add_partitions() {
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = id_;
  request.v3_and_below_producer_id = producer_.id.value;
  request.v3_and_below_producer_epoch = producer_.epoch.value;
  auto& topic = request.v3_and_below_topics.emplace_back();
  topic.name = kTransactionTopic;
  for (int32_t partition = 0; partition < kTransactionPartitions; ++partition)
    topic.partitions.push_back(partition);
  client_.send(coordinator_, request, 3, [this](const protocol::AddPartitionsToTxnResponse* response) {
    std::optional<int16_t> error;
    if (response)
      error = response->results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
    proceed(error, &TransactionalProducer::add_partitions, &TransactionalProducer::add_group);
  });
}

void TransactionalProducer::add_group() {
  const protocol::AddOffsetsToTxnRequest request{id_, producer_.id.value, producer_.epoch.value,
                                                 kTransactionGroup};
  client_.send(coordinator_, request, 3, [this](const protocol::AddOffsetsToTxnResponse* response) {
    proceed(top_level_error(response), &TransactionalProducer::add_group, &TransactionalProducer::produce);
  });
}

void TransactionalProducer::send_batch(int32_t partition, std::function<void(std::optional<int16_t>)> done) {
  protocol::ProduceRequest request;
  request.transactional_id = id_;
  request.acks = -1;
  request.timeout_ms = 1000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = kTransactionTopic;
  auto& data = topic.partition_data.emplace_back();
  data.index = partition;
  data.records = protocol::Records(as_bytes(batch_));
  client_.send({Destination::Kind::kPartition, std::string(kTransactionTopic), partition}, request,
               options_.bumps_epoch ? int16_t{12} : int16_t{11},
               [done = std::move(done)](const protocol::ProduceResponse* response) {
                 if (!response) return done(std::nullopt);
                 done(response->responses.at(0).partition_responses.at(0).error_code);
               });
}

void TransactionalProducer::produce() {
  send_batch(partition_, [this](std::optional<int16_t> error) {
    proceed(error, &TransactionalProducer::produce, &TransactionalProducer::after_batch);
  });
}

void TransactionalProducer::after_batch() {
  ++partition_ < kTransactionPartitions ? produce() : commit_offset();
}

void TransactionalProducer::commit_offset() {
  protocol::TxnOffsetCommitRequest request;
  request.transactional_id = id_;
  request.group_id = kTransactionGroup;
  request.producer_id = producer_.id.value;
  request.producer_epoch = producer_.epoch.value;
  auto& topic = request.topics.emplace_back();
  topic.name = kTransactionTopic;
  // The number is no position in the log. With this epoch, no unclean election moves it.
  topic.partitions.push_back(
      {.partition_index = options_.index, .committed_offset = number_, .committed_leader_epoch = INT32_MAX});
  client_.send({Destination::Kind::kGroup, std::string(kTransactionGroup)}, request,
               options_.bumps_epoch ? int16_t{5} : int16_t{4},
               [this](const protocol::TxnOffsetCommitResponse* response) {
                 std::optional<int16_t> error;
                 if (response) error = response->topics.at(0).partitions.at(0).error_code;
                 proceed(error, &TransactionalProducer::commit_offset, &TransactionalProducer::decide);
               });
}

void TransactionalProducer::decide() {
  stopped_ = stopping_ && options_.ends_open;
  if (stopped_) return;
  if (world_.prng.chance(5)) return init();
  commits_ = world_.prng.chance(75);
  if (commits_) ledger_.on_commit_requested({options_.index, number_});
  end_attempts_ = 0;
  end();
}

void TransactionalProducer::on_end_failed(std::optional<int16_t> error) {
  const auto code = static_cast<ErrorCode>(error.value_or(0));
  const bool aborted = code == ErrorCode::kProducerFenced || code == ErrorCode::kInvalidProducerEpoch ||
                       code == ErrorCode::kInvalidTxnState;
  if (aborted && end_attempts_ == 1) ledger_.on_commit_refused({options_.index, number_});
  proceed(error, &TransactionalProducer::end, nullptr);
}

void TransactionalProducer::end() {
  ++end_attempts_;
  const protocol::EndTxnRequest request{id_, producer_.id.value, producer_.epoch.value, commits_};
  client_.send(coordinator_, request, options_.bumps_epoch ? int16_t{5} : int16_t{4},
               [this](const protocol::EndTxnResponse* response) {
                 if (top_level_error(response) != 0) return on_end_failed(top_level_error(response));
                 world_.rare.met(commits_ ? "a transaction was committed" : "a transaction was aborted");
                 if (commits_) ledger_.on_commit_acknowledged({options_.index, number_});
                 if (commits_) ++committed_;
                 stopping_ = stopping_ || (commits_ && asked_to_stop_);
                 const ProducerIdAndEpoch ended = producer_;
                 const int32_t next_sequence = ++sequence_;
                 if (options_.bumps_epoch) {
                   producer_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
                   sequence_ = 0;
                 }
                 if (!stopping_ && !world_.prng.chance(5)) return begin();
                 client_.pause(200, [this, ended, next_sequence] { send_late_batch(ended, next_sequence); });
               });
}

// A batch that was delayed until after the end of its transaction. It must not open a transaction that nobody ends. It may still
// get in before the marker, so it has no number, and readers skip it.
void TransactionalProducer::send_late_batch(ProducerIdAndEpoch ended, int32_t sequence) {
  batch_ = transactional_batch(ended, sequence, {options_.index, 0}, world_.lane.clock().wall_ms());
  send_batch(0, [this](std::optional<int16_t> /*error*/) { init(); });
}

}  // namespace moldau::sim
