// Reaches a cluster's built-in registry over a Kafka connection, so with that connection's user and without another port.
#pragma once
#include "client/cluster.h"
#include "client/registry/connection.h"

namespace moldau::registry {

// `cluster` outlives both results.
Settings settings_of_built_in(client::Cluster& cluster);
Connect connect_through(client::Cluster& cluster);

}  // namespace moldau::registry
