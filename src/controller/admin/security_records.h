// Whether ACLs, SCRAM credentials and delegation tokens may be written to the metadata log. Apache Kafka's nodes read these
// records, so no feature level guards them. Only Moldau nodes that registered with moldau.version 1 stop at them.
#pragma once
#include <string_view>

#include "controller/state/controller_view.h"

namespace moldau {

// UNSUPPORTED_VERSION, with the node to upgrade. `view.voters` has the voters of a dynamic quorum.
Status check_nodes_read_security_records(const ControllerView& view);

// Whether the cluster's metadata.version is the one with this name, or a later one.
bool has_metadata_version(const ClusterImage& image, std::string_view name);

}  // namespace moldau
