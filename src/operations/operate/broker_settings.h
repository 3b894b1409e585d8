// What the cluster's configuration says about one broker, during its decommissioning and after it.
#pragma once
#include <set>

#include "client/cluster.h"

namespace moldau::client {

// Cordons all its log directories (KIP-1066), so that nothing fills it again. The drain works without that.
void cordon_broker(Cluster& cluster, int32_t broker, const Warn& warn);
// These two let a new broker use the id. Each failure is a warning.
// For a fenced broker, before it is unregistered: afterwards, the controller refuses to change its keys.
// A voter keeps all keys but the cordon, because its controller uses them.
void delete_dynamic_configuration(Cluster& cluster, int32_t broker, bool is_voter, const Warn& warn);
// Ends its exclusion from healing and its demotion.
void forget_broker(Cluster& cluster, int32_t broker, const Warn& warn);

}  // namespace moldau::client
