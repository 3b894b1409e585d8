// What the cluster's configuration says about one broker, during its decommissioning and after it.
#pragma once
#include <set>

#include "client/cluster.h"

namespace moldau::client {

using Warn = std::function<void(const std::string&)>;

// The brokers in auto.heal.excluded.brokers. Empty if the key cannot be read.
std::set<int32_t> excluded_brokers(Cluster& cluster);
// Adds the broker to that list, so that neither healing nor another drain fills it. The drain works without that.
void exclude_broker(Cluster& cluster, int32_t broker, const Warn& warn);
// These two let a new broker use the id. Each failure is a warning.
// For a fenced broker, before it is unregistered: afterwards, the controller refuses to change its keys.
void delete_dynamic_configuration(Cluster& cluster, int32_t broker, const Warn& warn);
// Ends its exclusion and its demotion.
void forget_broker(Cluster& cluster, int32_t broker, const Warn& warn);

}  // namespace moldau::client
