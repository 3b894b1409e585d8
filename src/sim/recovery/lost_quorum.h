// The quorum is lost, and an operator follows docs/runbooks/lost-quorum.md: `moldau quorum recover`, or `moldau metadata restore`.
#pragma once
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// Kills all nodes, destroys the metadata logs of two or all voters, and installs the recovered snapshot on one voter. The caller
// starts the nodes and ends the pause of cleanup. Does nothing if the recovery would have to lose records.
void lose_and_recover_quorum(ClusterWorld& cluster);

}  // namespace moldau::sim
