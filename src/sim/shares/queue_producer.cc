#include "sim/shares/queue_producer.h"

#include "protocol/messages/end_txn.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"

namespace moldau::sim {

QueueProducer::QueueProducer(const QueueContext& queue, bool transactional)
    : queue_(queue), transactional_(transactional), client_(queue.machine) {}

void QueueProducer::start() {
  if (!transactional_) return begin({kNoProducerId, kNoProducerEpoch});
  const protocol::InitProducerIdRequest request{.transactional_id = coordinator_.name,
                                                .transaction_timeout_ms = 4000};
  client_.send(coordinator_, request, 5, [this](const protocol::InitProducerIdResponse* response) {
    if (error_in(response) != ErrorCode::kNone) return restart_later();
    begin({ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)});
  });
}

void QueueProducer::restart_later() {
  client_.back_off([this] { start(); });
}

void QueueProducer::begin(ProducerIdAndEpoch producer) {
  producer_ = producer;
  sequences_.clear();
  stopped_ = queue_.calm;
  if (!stopped_) client_.pause(700, [this] { produce(); });
}

void QueueProducer::produce() {
  Prng& prng = queue_.machine.prng;
  const auto partition = static_cast<int32_t>(prng.between(0, queue_.partitions - 1));
  BatchBuilder builder({.producer_id = producer_.id,
                        .producer_epoch = producer_.epoch,
                        .base_sequence = transactional_ ? sequences_[partition] : -1,
                        .transactional = transactional_});
  for (int64_t i = prng.between(1, prng.chance(5) ? 60 : 5); i > 0; --i)
    builder.add(queue_.machine.lane.clock().wall_ms(), std::nullopt, as_bytes(std::string_view("job")));
  sequences_[partition] += builder.record_count();
  batch_ = builder.build();

  protocol::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
  if (transactional_) request.transactional_id = coordinator_.name;
  request.topic_data.emplace_back().name = kQueueTopic;
  request.topic_data.back().partition_data.push_back({partition, protocol::Records(as_bytes(batch_))});
  client_.send(
      QueueContext::leader_of(partition), request, 12, [this](const protocol::ProduceResponse* response) {
        if (!response || response->responses.at(0).partition_responses.at(0).error_code != 0)
          return restart_later();
        if (!transactional_) return begin(producer_);
        client_.pause(400, [this] { queue_.machine.prng.chance(40) ? produce() : end_transaction(); });
      });
}

void QueueProducer::end_transaction() {
  const protocol::EndTxnRequest request{coordinator_.name, producer_.id.value, producer_.epoch.value,
                                        queue_.machine.prng.chance(60)};
  client_.send(coordinator_, request, 5, [this](const protocol::EndTxnResponse* response) {
    if (error_in(response) != ErrorCode::kNone) return restart_later();
    begin({ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)});
  });
}

}  // namespace moldau::sim
