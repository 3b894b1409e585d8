// Damages the files of any replicas and one metadata log, in a few rounds, while all other faults go on. It crashes nodes before
// they have found the damage and while they repair it. In the end it checks "intact copy".
#pragma once
#include <memory>

#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::unique_ptr<Workload> make_damage_workload(ClusterWorld& cluster);

}  // namespace moldau::sim
