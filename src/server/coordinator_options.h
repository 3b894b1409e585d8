// What the broker's configuration means for the coordinators on it.
#pragma once
#include "coordinator/group/driver/group_coordinator.h"
#include "coordinator/transaction/driver/transaction_coordinator.h"
#include "server/node_options.h"

namespace moldau::server {

CoordinatorOptions coordinator_options(const NodeOptions& options);

TransactionOptions transaction_options(const NodeOptions& options);

}  // namespace moldau::server
