#include "sim/power/log_churn.h"

#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"
#include "sim/clients/topic_requests.h"
#include "sim/cluster/cluster_admin.h"

namespace moldau::sim {

LogChurn::LogChurn(ClusterWorld& cluster)
    : plan_(cluster.plan()),
      clients_{.runtime = cluster.client().runtime(),
               .lane = *cluster.client().runtime().lanes().front(),
               .prng = cluster.world().workload(),
               .brokers = cluster.brokers(),
               .report = cluster.report(),
               .rare = cluster.rare()},
      first_topic_(ClusterAdmin::topic(0)) {}

void LogChurn::start() {
  has_records_ = false;
  ensure_topic(client_, {kChurnedTopic, 1, 3, plan_.topic_configs}, [this] { next(); });
}

void LogChurn::next() {
  client_.pause(150, [this] {
    Prng& prng = clients_.prng;
    if (plan_.peril == DiskPeril::kAnyLoss && prng.chance(15)) return switch_syncing();
    if (plan_.node_configs.contains("log.dirs") && prng.chance(15)) return move_replica();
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
                 if (error_in(result) != ErrorCode::kNone) return client_.back_off([this] { start(); });
                 has_records_ = true;
                 next();
               });
}

void LogChurn::delete_topic() {
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = kChurnedTopic;
  client_.send({}, request, 6, [this](const protocol::DeleteTopicsResponse* response) {
    if (response && response->responses.at(0).error_code == 0)
      clients_.rare.met("power: a topic is replaced");
    start();
  });
}

void LogChurn::move_replica() {
  protocol::AlterReplicaLogDirsRequest request;
  auto& directory = request.dirs.emplace_back();
  directory.path = kPowerLogDirs.at(clients_.prng.below(kPowerLogDirs.size()));
  directory.topics = {{first_topic_, {0}}, {kChurnedTopic, {0}}};
  client_.send({}, request, 2, [this](const protocol::AlterReplicaLogDirsResponse* response) {
    if (response && response->results.at(0).partitions.at(0).error_code == 0)
      clients_.rare.met("power: a move is accepted");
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
