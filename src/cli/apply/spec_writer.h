// Sends the requests that add a ClusterSpec to a cluster.
#pragma once
#include "cli/apply/cluster_spec.h"

namespace moldau::cli {

using Passwords = std::map<std::string, std::string>;  // by user

// Lets the cluster validate all of it, and changes nothing. Returns what it refuses, with the lines.
std::vector<Error> validate_spec(Cluster& cluster, const ClusterSpec& missing);
// Stops after the first kind of request that fails.
std::vector<Error> write_spec(Cluster& cluster, const ClusterSpec& missing, const Passwords& passwords);

ResourceChanges config_changes(const ClusterSpec::ResourceName& name, const ClusterSpec::Resource& resource);

}  // namespace moldau::cli
