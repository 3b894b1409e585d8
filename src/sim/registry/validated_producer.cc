#include "sim/registry/validated_producer.h"

#include <fmt/format.h>

#include "base/writer.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"
#include "sim/clients/topic_requests.h"

namespace moldau::sim {
namespace {

constexpr std::string_view kValidatedTopic = "kept";  // of kKeptSubject
constexpr int32_t kUnusedSchemaId = INT32_MAX;

}  // namespace

void ValidatedProducer::start() {
  ensure_topic(client_, {kValidatedTopic, 2, 3, configs_}, [this] { send(); });
}

// The newest id is the one that brokers have not cached.
void ValidatedProducer::send() {
  const std::vector<int32_t>& ids = ledger_.kept_ids();
  if (ids.empty()) return client_.pause(200, [this] { send(); });
  const bool is_valid = world_.prng.chance(70), has_number = is_valid || world_.prng.chance(50);
  const int32_t id = is_valid || !has_number ? ids.back() : kUnusedSchemaId;
  Writer value;
  value.u8(0);
  value.i32(id);
  if (has_number) value.u8(2);
  BatchBuilder builder({});
  builder.add(-1, std::nullopt, as_bytes(value.take()));
  batch_ = builder.build();
  const auto partition = static_cast<int32_t>(world_.prng.below(2));
  protocol::ProduceRequest request{.acks = 1, .timeout_ms = 1000};
  auto& topic = request.topic_data.emplace_back();
  topic.name = kValidatedTopic;
  topic.partition_data.push_back({partition, protocol::Records(as_bytes(batch_))});
  client_.send({Destination::Kind::kPartition, std::string(kValidatedTopic), partition}, std::move(request),
               9, [this, id, is_valid](const protocol::ProduceResponse* response) {
                 const ErrorCode error = error_in(response && !response->responses.empty()
                                                      ? response->responses[0].partition_responses.data()
                                                      : nullptr);
                 world_.rare.met("validation: " + std::string(error_name(error)));
                 if (error == ErrorCode::kNone && !is_valid)
                   world_.report.violate("registry: valid",
                                         fmt::format("an invalid record with id {} was appended", id));
                 if (error == ErrorCode::kInvalidRecord && is_valid) ledger_.on_lookup(id, nullptr);
                 accepted_ += error == ErrorCode::kNone ? 1 : 0;
                 const bool is_decided = error == ErrorCode::kNone || error == ErrorCode::kInvalidRecord;
                 is_decided ? client_.pause(100, [this] { send(); }) : client_.back_off([this] { send(); });
               });
}

}  // namespace moldau::sim
