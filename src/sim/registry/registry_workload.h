// Clients of the schema registry, which register, delete and look up schemas over HTTP on all brokers.
#pragma once
#include <memory>

#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::unique_ptr<Workload> make_registry_workload(ClusterWorld& cluster, const ClientWorld& clients);

}  // namespace moldau::sim
