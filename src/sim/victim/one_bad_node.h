// One bad node: anything may happen to its files, clock and process, while the other nodes lose nothing. An operator tries to make
// it lead, wipes it if it refuses to start, and never requests an unclean election.
//
//   one bad node   no record that was acknowledged with acks=all is lost or changed. After the faults, all of them are read,
//                  and every producer is acknowledged again. The check knows only what clients see.
#pragma once
#include "sim/clients/record_workload.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// All three run the world.
void run_victim_faults(ClusterWorld& cluster);
// After all other faults have ended: restarts the victim, and wipes it if it does not come up.
void repair_victim(ClusterWorld& cluster);
// In a settled cluster.
void check_one_bad_node(ClusterWorld& cluster, ClientWorld& clients, const RecordWorkload& records);

// The run has ended because the victim, a voter, has helped to elect a log without metadata that it had acknowledged.
bool has_met_forgetful_voter(ClusterWorld& cluster);

// The run has ended with a partition offline, after the victim had run without its disk while two other brokers were down.
bool has_met_hidden_log(ClusterWorld& cluster);

}  // namespace moldau::sim
