// The lasting fault of a node that goes on running, and that its clients still reach.
#pragma once
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// Hangs its data disk until the process ends.
void hang_disk(ClusterWorld& cluster, ClusterWorld::Node& node);
// A cut link can get the broker at either end fenced. False: some partition needs all its replicas for a write.
bool can_spare_any_broker(ClusterWorld& cluster);
// Cuts any set of its links to other nodes, each one way or both. Returns them as text.
std::string cut_some_links(ClusterWorld& cluster, ClusterWorld::Node& node);

}  // namespace moldau::sim
