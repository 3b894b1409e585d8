#include "sim/compaction/keyed_producer.h"

#include <fmt/format.h>

#include "base/error_code.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"

namespace moldau::sim {

KeyedProducer::KeyedProducer(const ClientWorld& machine, KeyLedger& ledger, bool transactional,
                             std::string_view topic, int64_t first_key)
    : machine_(machine), ledger_(ledger), topic_(topic), first_key_(first_key), client_(machine) {
  if (!transactional) return;
  transactional_id_ = std::string(topic) + "-producer";
  coordinator_ = {Destination::Kind::kTransaction, std::string(*transactional_id_)};
}

void KeyedProducer::recover(std::optional<int16_t> error, std::function<void()> again) {
  if (!error || is_retriable(static_cast<ErrorCode>(*error))) return client_.back_off(std::move(again));
  machine_.rare.met("keyed: " + std::string(error_name(static_cast<ErrorCode>(*error))));
  client_.back_off([this] { init(); });
}

void KeyedProducer::init() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = transactional_id_;
  request.transaction_timeout_ms = 4000;
  client_.send(coordinator_, request, 5, [this](const protocol::InitProducerIdResponse* response) {
    if (!response || response->error_code != 0) return client_.back_off([this] { init(); });
    producer_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
    sequence_ = 0;
    begin();
  });
}

void KeyedProducer::begin() {
  open_writes_.clear();
  stopped_ = stopping_;
  if (!stopped_) client_.pause(250, [this] { write(); });
}

void KeyedProducer::write() {
  const std::string key = fmt::format("{}-{}", is_transactional() ? "transactional" : "plain",
                                      first_key_ + ++writes_ / 3 + machine_.prng.between(0, 3));
  const bool is_tombstone = machine_.prng.chance(35);
  open_writes_.push_back(ledger_.add_write(key, is_tombstone));
  if (!is_transactional()) ledger_.on_commit_requested(open_writes_.back());
  const std::string value = std::to_string(open_writes_.back());
  BatchBuilder builder({.producer_id = producer_.id,
                        .producer_epoch = producer_.epoch,
                        .base_sequence = sequence_++,
                        .transactional = is_transactional()});
  builder.add(machine_.lane.clock().wall_ms(), as_bytes(key),
              is_tombstone ? std::nullopt : std::optional(as_bytes(value)));
  batch_ = builder.build();
  send_batch();
}

void KeyedProducer::send_batch() {
  protocol::ProduceRequest request{.transactional_id = transactional_id_, .acks = -1, .timeout_ms = 1000};
  request.topic_data.emplace_back().name = topic_;
  request.topic_data.back().partition_data.push_back({0, protocol::Records(as_bytes(batch_))});
  client_.send({Destination::Kind::kPartition, std::string(topic_)}, request, 12,
               [this](const protocol::ProduceResponse* response) {
                 const auto again = [this] { send_batch(); };
                 if (!response) return recover(std::nullopt, again);
                 const auto& result = response->responses.at(0).partition_responses.at(0);
                 result.error_code == 0 ? on_appended(result.base_offset) : recover(result.error_code, again);
               });
}

void KeyedProducer::on_appended(int64_t offset) {
  ledger_.on_appended(open_writes_.back(), offset);
  if (!is_transactional()) return on_committed();
  client_.pause(400,
                [this] { machine_.prng.chance(40) ? write() : end_transaction(machine_.prng.chance(60)); });
}

void KeyedProducer::end_transaction(bool commits) {
  if (commits)
    for (const size_t write : open_writes_) ledger_.on_commit_requested(write);
  const protocol::EndTxnRequest request{*transactional_id_, producer_.id.value, producer_.epoch.value,
                                        commits};
  client_.send(coordinator_, request, 5, [this, commits](const protocol::EndTxnResponse* response) {
    const auto again = [this, commits] { end_transaction(commits); };
    if (!response) return recover(std::nullopt, again);
    if (response->error_code != 0) return recover(response->error_code, again);
    producer_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
    sequence_ = 0;
    if (commits) return on_committed();
    machine_.rare.met("keyed: a transaction was aborted");
    begin();
  });
}

void KeyedProducer::on_committed() {
  for (const size_t write : open_writes_) ledger_.on_committed(write);
  ++committed_;
  begin();
}

}  // namespace moldau::sim
