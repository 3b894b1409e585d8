#include "sim/cluster/fault_limits.h"

#include "metadata/topic_names.h"
#include "sim/invariants/allowances.h"

namespace moldau::sim {

bool is_lossy(const ClusterPlan& plan) {
  return plan.peril == DiskPeril::kOneAtATime || plan.peril == DiskPeril::kOneLossy;
}

// The controller takes each unclean stop for a loss, so the others must live until that broker is in sync again.
bool may_die(ClusterWorld& cluster) {
  if (cluster.plan().peril == DiskPeril::kOneAtATime) return cluster.is_settled() && cluster.all_are_well();
  return cluster.plan().peril != DiskPeril::kOneLossy || cluster.invariants().all_recovered();
}

bool may_lose_power(ClusterWorld& cluster, const ClusterWorld::Node& node) {
  const ClusterPlan& plan = cluster.plan();
  if (plan.victim > 0) return node.id == plan.victim;
  if (plan.peril == DiskPeril::kFlushed) return true;
  if (cluster.has_damage) return false;  // the last intact copy of a batch may be unsynced
  switch (plan.peril) {
    case DiskPeril::kAnyLoss: return true;
    case DiskPeril::kOneCopyLeft: return cluster.invariants().can_spare(node.id);
    // If the others were fenced one after the other, it would be the last in its ISRs.
    case DiskPeril::kOneAtATime:
    case DiskPeril::kOneLossy: return may_die(cluster);
    default: return false;
  }
}

bool may_lose_disk(ClusterWorld& cluster, const ClusterWorld::Node& node) {
  if (!cluster.plan().loses_disks() || node.is_controller || !may_lose_power(cluster, node)) return false;
  for (const auto& [id, ledger] : cluster.invariants().partitions()) {
    if (!ledger.name().starts_with(kRemoteLogMetadataTopic) || ledger.has_copy_besides(BrokerId(node.id)))
      continue;
    allow(cluster.rare(), Allowance::kLostCatalog);
    return false;
  }
  return true;
}

}  // namespace moldau::sim
