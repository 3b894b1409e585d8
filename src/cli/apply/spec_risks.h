// What a file may do that its author does not mean, and what would fail only after a part of it was applied. No I/O.
#pragma once
#include <set>

#include "cli/apply/cluster_spec.h"

namespace moldau::cli {

using SpecWarnings = std::set<std::pair<SourceLine, std::string>>;  // each with its line

// Unknown keys, and rules and users that probably match no client.
SpecWarnings suspicious_names(const ClusterSpec& wanted);

// The changes after which the cluster may lose or delete records that it would have kept. They include a new topic with one
// replica among several brokers, as the export of a single node has it.
SpecWarnings weakened_durability(const ClusterSpec& missing, const ClusterSpec& present,
                                 int64_t active_brokers);

// The cluster validates new partitions against its present configuration, but creates them after the file has changed it.
std::vector<Error> check_new_partitions(const ClusterSpec& missing, const ClusterSpec& present,
                                        int64_t active_brokers);

// For validation only: the changes of single brokers together with the new defaults that these brokers will inherit.
ClusterSpec brokers_with_new_defaults(const ClusterSpec& missing, const ClusterSpec& present);

// The fewest brokers, with the ids 1 and up, on which a new cluster with placeholder replicas can take the file.
int64_t brokers_needed(const ClusterSpec& wanted);

}  // namespace moldau::cli
