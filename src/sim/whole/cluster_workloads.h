// Builds the workloads that a cluster's plan asks for.
#pragma once
#include <memory>

#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::vector<std::unique_ptr<Workload>> make_workloads(ClusterWorld& cluster, const ClientWorld& clients);

}  // namespace moldau::sim
