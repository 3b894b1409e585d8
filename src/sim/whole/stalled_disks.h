// Stalled data disks in a simulated cluster, and the invariant "isolation": heartbeats and metadata commits go on meanwhile.
#pragma once
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// `pools_only`: appends on the lanes still return.
void stall_data_disk(ClusterWorld& cluster, ClusterWorld::Node& node, Duration how_long, bool pools_only);

// For a healthy cluster under load, whose plan has disk_stalls. Stalls the data disks of these brokers for longer than a broker
// session. Until that ends, the active controller must stay the same, fence no broker, and commit and acknowledge changes.
void check_isolation(ClusterWorld& cluster, const std::set<int>& brokers, bool pools_only);

}  // namespace moldau::sim
