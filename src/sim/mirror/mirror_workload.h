// A second cluster of one node, which crashes now and then, and a mirror of its topic. The mirror stops at a random time, after the
// source's producers or in the middle of their transactions. Then producers of the first cluster continue the topic.
//
//   no false failure  the source loses nothing, so the partition never fails
//   equal copy        below the stop offset, consumers see the source's records, apart from transactions that were open there
//   KeyLedger's rules hold for the local writes, and after a planned stop also for the source's
#pragma once
#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::unique_ptr<Workload> make_mirror_workload(ClusterWorld& cluster, const ClientWorld& clients,
                                               const std::map<std::string, std::string>& topic_configs);

}  // namespace moldau::sim
