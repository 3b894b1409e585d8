// All nodes lose power at the same moment. Both functions run the world, with the invariants "clean election" and "returned record".
#pragma once
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// Several outages, at random disk calls and between other faults.
void run_outages(ClusterWorld& cluster);

// One outage, and another before the nth call that changes a data directory, unless that is 0. Returns the number of such calls.
int64_t run_swept_outage(ClusterWorld& cluster, int64_t nth);

}  // namespace moldau::sim
