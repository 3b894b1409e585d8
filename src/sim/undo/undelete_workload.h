// A topic with two producers and a group's position, which the commands' own code deletes and undeletes again and again.
//
//   lost position  the group gets its last position back
//   lost log       without a lost disk, the topic can be undeleted whole
//   KeyLedger's rules hold for its records, and the partition's ledger, which goes by the topic's id, spans the deletions
#pragma once
#include "sim/clients/workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

std::unique_ptr<Workload> make_undelete_workload(ClusterWorld& cluster, const ClientWorld& clients,
                                                 std::map<std::string, std::string> topic_configs);

}  // namespace moldau::sim
