#include "sim/tiered/expiring_topics.h"

#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"
#include "sim/clients/topic_requests.h"

namespace moldau::sim {

void ExpiringTopics::start() {
  partition_.name = "expiring" + std::to_string(topics_++);
  last_offset_ = 0;
  for (const char* key : {"retention.ms", "retention.bytes"}) {
    configs_.erase(key);
    if (clients_.prng.chance(50)) configs_[key] = std::to_string(clients_.prng.between(4000, 9000));
  }
  ensure_topic(client_, {partition_.name, 1, 3, configs_}, [this] { next(); });
}

void ExpiringTopics::next() {
  client_.pause(300, [this] {
    if (stopped_) return;
    if (last_offset_ > 10 && clients_.prng.chance(2)) return delete_topic();
    clients_.prng.chance(3) ? delete_records() : produce();
  });
}

void ExpiringTopics::produce() {
  BatchBuilder builder({});
  std::string value(clients_.prng.below(200), '\0');
  for (int64_t records = clients_.prng.between(1, 3); records > 0; --records) {
    for (char& c : value) c = static_cast<char>(clients_.prng.next());
    builder.add(clients_.lane.clock().wall_ms(), std::nullopt, as_bytes(value));
  }
  batch_ = builder.build();
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 1000;
  request.topic_data.emplace_back().name = partition_.name;
  request.topic_data[0].partition_data.emplace_back().records = protocol::Records(as_bytes(batch_));
  client_.send(partition_, request, 11, [this](const protocol::ProduceResponse* response) {
    const auto* result = response ? &response->responses.at(0).partition_responses.at(0) : nullptr;
    if (error_in(result) != ErrorCode::kNone) return client_.back_off([this] { next(); });
    last_offset_ = result->base_offset;
    next();
  });
}

void ExpiringTopics::delete_records() {
  const int64_t offset = clients_.prng.between(0, last_offset_);
  clients_.will_delete(partition_.name, 0, offset);
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({partition_.name, {{0, offset}}});
  client_.send(partition_, request, 2,
               [this](const protocol::DeleteRecordsResponse* /*response*/) { next(); });
}

void ExpiringTopics::delete_topic() {
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = partition_.name;
  client_.send({}, request, 6, [this](const protocol::DeleteTopicsResponse* /*response*/) { start(); });
}

}  // namespace moldau::sim
