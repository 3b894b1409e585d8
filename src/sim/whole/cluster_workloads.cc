#include "sim/whole/cluster_workloads.h"

#include "sim/groups/group_workload.h"
#include "sim/transactions/transaction_workload.h"

namespace moldau::sim {

std::vector<std::unique_ptr<Workload>> make_workloads(ClusterWorld& cluster, const ClientWorld& clients) {
  const ClusterPlan& plan = cluster.plan();
  const auto replicas = static_cast<int16_t>(plan.replicas);
  std::map<std::string, std::string> configs = plan.topic_configs;
  if (plan.quorum_acks) configs["quorum.required.acks"] = std::to_string(plan.k);

  std::vector<std::unique_ptr<Workload>> workloads;
  if (plan.transactions)
    workloads.push_back(std::make_unique<TransactionWorkload>(
        clients, TransactionWorkload::Options{replicas, configs, !plan.clock_faults}));
  if (plan.groups)
    workloads.push_back(std::make_unique<GroupWorkload>(
        clients, GroupWorkload::Options{plan.topic_configs, plan.transactions}));
  return workloads;
}

}  // namespace moldau::sim
