// Reads a ClusterSpec from a cluster. What cannot be read is an error, never an absence.
#pragma once
#include "cli/apply/cluster_spec.h"

namespace moldau::cli {

// Only what `wanted` names, so that a file of topics needs no permission on the cluster. `prunes`: also its empty sections.
Result<ClusterSpec> read_counterpart(Cluster& cluster, const ClusterSpec& wanted, bool prunes = false);
// All but internal topics.
Result<ClusterSpec> read_whole_spec(Cluster& cluster, std::vector<std::string>& warnings);

}  // namespace moldau::cli
