// A backup of the whole cluster, whose process and store fail. Each point is checked as point_check.h says, when it is new and at the
// end. One point's transactional topic is restored beside the live one, during the faults.
//
//   equal restore  a read_committed consumer finds exactly the transactions that were committed at the point
#pragma once
#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::unique_ptr<Workload> make_backup_workload(ClusterWorld& cluster, const ClientWorld& clients);

}  // namespace moldau::sim
