#include "sim/whole/cluster_workloads.h"

#include "sim/damage/damage_workload.h"
#include "sim/groups/group_workload.h"
#include "sim/mirror/mirror_workload.h"
#include "sim/power/log_churn.h"
#include "sim/registry/registry_workload.h"
#include "sim/shares/share_workload.h"
#include "sim/streams/streams_workload.h"
#include "sim/tiered/tiered_workload.h"
#include "sim/transactions/transaction_workload.h"
#include "sim/undo/backup_workload.h"
#include "sim/undo/undelete_workload.h"

namespace moldau::sim {
namespace {

LeaderEpochRange epochs_led_since(const ReplicaTimeline& timeline, Instant since) {
  LeaderEpochRange epochs;
  for (const ReplicaTimeline::Entry& entry : timeline.since(since)) {
    if (entry.state.role == ReplicaState::Role::kUnreadable) return {};
    if (entry.state.role != ReplicaState::Role::kLeader) continue;
    if (epochs.lowest < 0) epochs.lowest = entry.state.leader_epoch;
    epochs.highest = entry.state.leader_epoch;
  }
  return epochs;
}

ReplicaOracle replica_oracle_of(ClusterWorld& cluster) {
  ReplicaOracle oracle;
  oracle.leader_epochs = [&cluster](const std::string& host, int32_t partition, Duration elapsed) {
    const BrokerId broker(cluster.by_host(host)->id);
    return epochs_led_since(
        cluster.invariants().timelines().of(broker, {std::string(kQueueTopic), partition}),
        cluster.world().now() - elapsed);
  };
  oracle.committed_end = [&cluster](std::string_view name, int32_t partition) -> int64_t {
    const PartitionLedger* ledger = cluster.invariants().find(name, partition);
    return ledger ? ledger->committed_end() : 0;
  };
  return oracle;
}

}  // namespace

std::vector<std::unique_ptr<Workload>> make_workloads(ClusterWorld& cluster, const ClientWorld& clients) {
  const ClusterPlan& plan = cluster.plan();
  const auto replicas = static_cast<int16_t>(plan.replicas);
  std::map<std::string, std::string> configs = plan.topic_configs;
  if (plan.quorum_acks) configs["quorum.required.acks"] = std::to_string(plan.k);

  std::vector<std::unique_ptr<Workload>> workloads;
  if (plan.damage)
    workloads.push_back(make_damage_workload(cluster));  // first: the others finish on intact logs
  if (plan.backup) workloads.push_back(make_backup_workload(cluster, clients));  // it finishes under load
  if (plan.transactions)
    workloads.push_back(std::make_unique<TransactionWorkload>(
        clients, TransactionWorkload::Options{replicas, configs, plan.clocks_agree()}));
  if (plan.groups)
    workloads.push_back(std::make_unique<GroupWorkload>(
        clients, GroupWorkload::Options{plan.topic_configs, plan.transactions}));
  if (plan.shares) {
    auto shares = std::make_unique<ShareWorkload>(
        clients, ShareWorkload::Options{replicas, configs, replica_oracle_of(cluster)});
    cluster.hooks().on_acquired = std::bind_front(&ShareWorkload::on_acquired, shares.get());
    workloads.push_back(std::move(shares));
  }
  if (plan.streams)
    workloads.push_back(std::make_unique<StreamsWorkload>(
        clients, StreamsWorkload::Options{replicas, configs, plan.transactions}));
  if (plan.mirror) workloads.push_back(make_mirror_workload(cluster, clients, configs));
  if (plan.registry) workloads.push_back(make_registry_workload(cluster, clients));
  if (plan.undelete) workloads.push_back(make_undelete_workload(cluster, clients, configs));
  if (plan.tiered) workloads.push_back(make_tiered_workload(cluster, clients));
  if (plan.outages || plan.directories) workloads.push_back(std::make_unique<LogChurn>(clients, plan));
  return workloads;
}

}  // namespace moldau::sim
