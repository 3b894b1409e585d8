#include "sim/whole/half_dead_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau::sim {

void hang_disk(ClusterWorld& cluster, ClusterWorld::Node& node) {
  constexpr Duration kLongerThanThePhase = std::chrono::minutes(1);
  cluster.stands_still(node, kLongerThanThePhase);
  node.machine->runtime().stall_disk(
      {"/data", cluster.world().now() + kLongerThanThePhase, cluster.world().faults().chance(50)});
}

bool can_spare_any_broker(ClusterWorld& cluster) {
  const int needed = cluster.plan().quorum_acks ? cluster.plan().k : cluster.plan().min_isr;
  return std::ranges::all_of(cluster.invariants().partitions(), [&](const auto& each) {
    const PartitionRegistration* partition = cluster.invariants().image()->partition(each.first);
    return !partition || std::cmp_greater(partition->replicas.size(), needed);
  });
}

std::string cut_some_links(ClusterWorld& cluster, ClusterWorld::Node& node) {
  Prng& dice = cluster.world().faults();
  std::string links;
  const auto cut = [&](const ClusterWorld::Node& from, const ClusterWorld::Node& to) {
    if (&from == &to || !dice.chance(40)) return;
    cluster.world().network().cut(from.machine->host(), to.machine->host());
    links += fmt::format(" {}>{}", from.id, to.id);
  };
  while (links.empty()) {
    for (const ClusterWorld::Node& other : cluster.nodes()) {
      cut(node, other);
      cut(other, node);
    }
  }
  return links;
}

}  // namespace moldau::sim
