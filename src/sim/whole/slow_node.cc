#include "sim/whole/slow_node.h"

#include <utility>

#include "sim/whole/stalled_disks.h"

namespace moldau::sim {

void stall_repeatedly(ClusterWorld& cluster, ClusterWorld::Node& node, RepeatedStall stall,
                      std::function<bool()> goes_on) {
  if (stall.times-- == 0 || !node.running() || !goes_on()) return;
  cluster.ill(node, stall.length + stall.gap);
  if (stall.of_disk) {
    stall_data_disk(cluster, node, stall.length, false);
  } else {
    cluster.stands_still(node, stall.length);
    cluster.world().pause(*node.machine, stall.length);
  }
  cluster.world().after(stall.length + stall.gap, [&cluster, &node, stall, goes_on = std::move(goes_on)] {
    stall_repeatedly(cluster, node, stall, goes_on);
  });
}

}  // namespace moldau::sim
