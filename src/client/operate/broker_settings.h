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
// For a broker that is not registered: ends its exclusion and its demotion, and deletes its dynamic configuration, so that
// a new broker can use the id. A voter keeps the configuration. Each failure is a warning.
void forget_broker(Cluster& cluster, int32_t broker, bool is_voter, const Warn& warn);

}  // namespace moldau::client
