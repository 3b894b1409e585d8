// Which faults the plan allows at this moment, so that no committed record is lost unless it says so.
#pragma once
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// Nothing is flushed, and only one broker at a time may stop uncleanly.
bool is_lossy(const ClusterPlan& plan);
bool may_die(ClusterWorld& cluster);  // any node
bool may_lose_power(ClusterWorld& cluster, const ClusterWorld::Node& node);
bool may_lose_disk(ClusterWorld& cluster, const ClusterWorld::Node& node);

}  // namespace moldau::sim
