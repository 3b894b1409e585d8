// One simulated beginning of a cluster: nodes with empty directories and with formatted ones, of one cluster or of several, in
// every mixture, start while anything may fail; then all heals. There is one cluster's id for all of them, or whoever stays out
// says why. Never are there two clusters among the nodes of one configuration, and nobody writes an id down that isn't committed.
// A function of its seed. (KIP-1262)
//
//   one id       no two ids in the metadata log, on whatever node, whenever
//   early id     a node that nobody had formatted has an id in its directories that was in no committed log. At Kafka's
//                levels, where the log has no id, all such nodes must take the same one from a leader
//   changed id   a formatted node's directories have another id than they were formatted with
//   stays out    a node that doesn't run in the end gives no reason with a way out
//   liveness     everything fits together, and some node doesn't run 120 s after all has healed
// and I1, I3, I9, I10 of sim/invariants.
#pragma once
#include "sim/whole/cluster_run.h"

namespace moldau::sim {

ClusterRunResult run_start(const ClusterRunOptions& options);

}  // namespace moldau::sim
