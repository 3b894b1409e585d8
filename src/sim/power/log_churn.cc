#include "sim/power/log_churn.h"

#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"
#include "sim/clients/topic_requests.h"
#include "sim/cluster/cluster_admin.h"

namespace moldau::sim {

LogChurn::LogChurn(const ClientWorld& clients, const ClusterPlan& plan)
    : plan_(plan), clients_(clients), first_topic_(ClusterAdmin::topic(0)), log_dirs_(plan.log_dirs()) {}

void LogChurn::create_topic() {
  has_records_ = false;
  ensure_topic(client_, {kChurnedTopic, 1, 3, plan_.topic_configs}, [this] { next(); });
}

void LogChurn::next() {
  client_.pause(plan_.outages ? 150 : 400, [this] {
    if (stopped_) return;
    Prng& prng = clients_.prng;
    if (plan_.outages && plan_.peril == DiskPeril::kAnyLoss && prng.chance(15)) return switch_syncing();
    if (plan_.directories && prng.chance(15)) return move_replica();
    has_records_&& prng.chance(12) ? delete_topic() : produce();
  });
}

// Batches of one size, so that those of a deleted topic would fit into the new one's segment.
void LogChurn::produce() {
  BatchBuilder builder({});
  std::string value(300, '\0');
  for (char& c : value) c = static_cast<char>(clients_.prng.next());
  builder.add(clients_.lane.clock().wall_ms(), std::nullopt, as_bytes(value));
  batch_ = builder.build();
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 500;
  request.topic_data.emplace_back().name = kChurnedTopic;
  request.topic_data[0].partition_data.emplace_back().records = protocol::Records(as_bytes(batch_));
  client_.send({Destination::Kind::kPartition, std::string(kChurnedTopic)}, request, 11,
               [this](const protocol::ProduceResponse* response) {
                 const auto* result =
                     response ? &response->responses.at(0).partition_responses.at(0) : nullptr;
                 if (error_in(result) != ErrorCode::kNone)
                   return client_.back_off([this] { create_topic(); });
                 has_records_ = true;
                 next();
               });
}

void LogChurn::delete_topic() {
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = kChurnedTopic;
  client_.send({}, request, 6, [this](const protocol::DeleteTopicsResponse* response) {
    if (response && response->responses.at(0).error_code == 0) clients_.rare.met("a topic was created again");
    create_topic();
  });
}

void LogChurn::move_replica() {
  protocol::AlterReplicaLogDirsRequest request;
  auto& directory = request.dirs.emplace_back();
  directory.path = log_dirs_.at(clients_.prng.below(log_dirs_.size()));
  directory.topics = {{first_topic_, {0}}, {kChurnedTopic, {0}}};
  client_.send({}, request, 2, [this](const protocol::AlterReplicaLogDirsResponse* response) {
    if (response && response->results.at(0).partitions.at(0).error_code == 0)
      clients_.rare.met("a move to another directory");
    next();
  });
}

void LogChurn::switch_syncing() {
  synced_ = !synced_;
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 2;  // a topic
  resource.resource_name = first_topic_;
  resource.configs.push_back({.name = "flush.messages", .value = synced_ ? "1" : "1000000"});
  request.resources.push_back(resource);
  request.resources.back().resource_name = kChurnedTopic;
  client_.send({}, request, 1, [this](const protocol::IncrementalAlterConfigsResponse* response) {
    if (response && response->responses.at(0).error_code == 0)
      clients_.rare.met("power: flush.messages changes");
    client_.pause(synced_ ? 3000 : 1, [this] { next(); });  // an append would sync the earlier records
  });
}

}  // namespace moldau::sim
