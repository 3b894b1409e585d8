// A cluster under load whose files are damaged in rounds, on any replicas, while nodes restart and links are cut.
// Invariant "intact copy": if one intact copy of each batch exists, every replica gets all its batches back.
#pragma once
#include "sim/whole/cluster_run.h"

namespace moldau::sim {

ClusterRunResult run_damage(const ClusterRunOptions& options);

}  // namespace moldau::sim
