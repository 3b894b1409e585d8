// The clients and checks of a run whose topics are tiered to a faulty S3 server. TierLedger and HistoryReader have the invariants that hold at all times.
// These are checked after the faults:
//
//   stalled tiering   every replica deletes its old local segments
//   remote read       every committed record from the log start offset on can be read
//   orphan object     every object and multipart upload that is not needed is deleted
//   store outage      without the store, brokers restart, elect leaders, and serve producers and local reads
//   restore           the bucket alone yields the committed records up to the local start offset, without a gap
//
// "cache limit" is sampled throughout: the cache's files fit its configured size.
#pragma once
#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::unique_ptr<Workload> make_tiered_workload(ClusterWorld& cluster, const ClientWorld& clients);

}  // namespace moldau::sim
