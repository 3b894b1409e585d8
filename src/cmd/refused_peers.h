// Finds the machines that are connected to a node's ports now, and that a node with these options would refuse.
// The node that has the ports may be Apache Kafka's, because the kernel lists the connections.
#pragma once
#include <string>
#include <vector>

#include "raft/metadata/stored_metadata.h"
#include "server/options/node_options.h"

namespace moldau::cmd {

// One sentence for each port that has such machines.
std::vector<std::string> find_refused_peers(const server::NodeOptions& options, const StoredMetadata& stored);

}  // namespace moldau::cmd
