// A node of a simulated cluster that stalls again and again.
#pragma once
#include <functional>

#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

struct RepeatedStall {
  Duration length;
  Duration gap;
  int times = 0;
  bool of_disk = false;  // otherwise the process is paused. The plan needs disk_stalls
};

// Returns at once. The stalls end early once `goes_on` is false.
void stall_repeatedly(
    ClusterWorld& cluster, ClusterWorld::Node& node, RepeatedStall stall,
    std::function<bool()> goes_on = [] { return true; });

}  // namespace moldau::sim
