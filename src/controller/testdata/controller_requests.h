// For tests: what people and brokers ask of a fake cluster's controller, and what has come of it.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "controller/admin/config_planner.h"
#include "controller/admin/feature_planner.h"
#include "controller/admin/partition_creation.h"
#include "controller/admin/topic_deletion.h"
#include "controller/directory_planner.h"
#include "controller/producer_id_planner.h"
#include "controller/reassignment_planner.h"
#include "controller/testdata/fake_cluster.h"
#include "controller/topic_planner.h"

namespace moldau::test {

inline void create(FakeCluster& c, std::string_view name, const std::vector<std::vector<int32_t>>& assignment,
                   int32_t partitions = -1, int16_t replication = -1) {
  protocol::CreateTopicsRequest request;
  protocol::CreateTopicsRequest::CreatableTopic topic;
  topic.name = name;
  topic.num_partitions = partitions;
  topic.replication_factor = replication;
  for (size_t i = 0; i < assignment.size(); ++i)
    topic.assignments.push_back({static_cast<int32_t>(i), assignment[i]});
  request.topics.push_back(topic);
  if (auto plan = plan_create_topics(c.view(), request, {}, c.random)) c.apply(*plan);
}
inline void remove(FakeCluster& c, std::string_view name) {
  protocol::DeleteTopicsRequest request;
  request.topics.push_back({.name = name});
  if (auto plan = plan_delete_topics(c.view(), request, 6, {})) c.apply(*plan);
}
inline void reassign(FakeCluster& c, std::string_view topic, int32_t partition,
                     std::optional<std::vector<int32_t>> replicas) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = topic, .partitions = {{partition, std::move(replicas)}}});
  if (auto plan = plan_reassignments(c.view(), request)) c.apply(*plan);
}
inline void elect(FakeCluster& c, int8_t type) {
  protocol::ElectLeadersRequest request;
  request.election_type = type;
  request.topic_partitions.reset();
  if (auto plan = plan_elect_leaders(c.view(), request)) c.apply(*plan);
}
inline void unregister(FakeCluster& c, int32_t id) {
  c.in_passes(BrokerId(id), [&] { return plan_unregister_broker(c.view(), BrokerId(id)); });
}

inline void grow(FakeCluster& c, std::string_view topic, int32_t count) {
  protocol::CreatePartitionsRequest request;
  request.topics.push_back({.name = topic, .count = count, .assignments = std::nullopt});
  if (auto plan = plan_create_partitions(c.view(), request, {}, c.random)) c.apply(*plan);
}
// Without a topic: for the whole cluster.
inline void set_config(FakeCluster& c, std::string_view topic, std::string_view key, const std::string& value) {
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {.resource_type = topic.empty() ? int8_t{4} : int8_t{2}, .resource_name = topic, .configs = {{.name = key, .value = value}}});
  if (auto plan = plan_incremental_alter_configs(c.view(), request)) c.apply(*plan);
}
inline void assign_to(FakeCluster& c, int32_t id, std::string_view topic, int32_t partition,
                      const Uuid& directory) {
  const TopicImage* t = c.image().topic(topic);
  const BrokerRegistration* b = c.image().broker(BrokerId(id));
  if (!t || !b) return;
  protocol::AssignReplicasToDirsRequest request;
  request.broker_id = id;
  request.broker_epoch = b->epoch.value;
  request.directories.push_back(
      {.id = directory, .topics = {{.topic_id = t->id, .partitions = {{partition}}}}});
  if (auto plan = plan_assign_replicas_to_dirs(c.view(), request)) c.apply(*plan);
}
// The broker says that it has the replica in its n-th directory.
inline void assign_directory(FakeCluster& c, int32_t id, std::string_view topic, int32_t partition,
                             size_t n) {
  const std::vector<Uuid>& dirs = c.broker(id).dirs;
  assign_to(c, id, topic, partition, dirs[n % dirs.size()]);
}

inline void allocate_producer_ids(FakeCluster& c, int32_t id) {
  protocol::AllocateProducerIdsRequest request{.broker_id = id};
  if (const BrokerRegistration* b = c.image().broker(BrokerId(id))) request.broker_epoch = b->epoch.value;
  if (auto plan = plan_producer_ids(c.view(), request)) c.apply(*plan);
}
inline void upgrade(FakeCluster& c, std::string_view feature, int16_t level) {
  protocol::UpdateFeaturesRequest request;
  request.feature_updates.push_back({.feature = feature, .max_version_level = level, .upgrade_type = 1});
  if (auto plan = plan_update_features(c.view(), request, 2)) c.apply(*plan);
}
// As formatting a cluster with it would.
inline void enable_eligible_leaders(FakeCluster& c) {
  upgrade(c, kEligibleLeaderReplicasFeature, 1);
}

inline void enable_quorum_acks(FakeCluster& c) {
  enable_eligible_leaders(c);
  upgrade(c, kQuorumAcksFeature, 1);
}
// The broker found no log for the replica when it started.
inline void report_lost_log(FakeCluster& c, int32_t id, std::string_view topic, int32_t partition) {
  assign_to(c, id, topic, partition, kLostDirectory);
}

// ---- what came of them

inline const PartitionRegistration* partition(const FakeCluster& c, std::string_view topic,
                                              int32_t index = 0) {
  const TopicImage* t = c.image().topic(topic);
  return t ? t->partition(PartitionId(index)) : nullptr;
}
inline bool has_replicas(const FakeCluster& c, std::string_view topic, ReplicaList replicas,
                         int32_t index = 0) {
  const PartitionRegistration* p = partition(c, topic, index);
  return p && p->replicas == replicas && !p->is_reassigning();
}
inline bool leads(const FakeCluster& c, std::string_view topic, int32_t leader, int32_t index = 0) {
  const PartitionRegistration* p = partition(c, topic, index);
  return p && p->leader == BrokerId(leader);
}

}  // namespace moldau::test
