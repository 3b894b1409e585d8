// Keeps automatic healing from moving replicas to a broker that is being decommissioned.
#pragma once
#include "client/cluster.h"

namespace moldau::client {

using Warn = std::function<void(const std::string&)>;

// Adds the broker to auto.heal.excluded.brokers if healing is on. A failure is a warning: the drain works without it.
void exclude_from_healing(Cluster& cluster, int32_t broker, const Warn& warn);
// Removes it from that list, so that its id can be used again.
void end_healing_exclusion(Cluster& cluster, int32_t broker, const Warn& warn);

}  // namespace moldau::client
