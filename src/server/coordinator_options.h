// What the broker's configuration means for the coordinators on it.
#pragma once
#include "coordinator/driver/group_coordinator.h"
#include "server/node_options.h"
#include "transaction/driver/transaction_coordinator.h"

namespace moldau::server {

CoordinatorOptions coordinator_options(const NodeOptions& options);

TransactionOptions transaction_options(const NodeOptions& options);

}  // namespace moldau::server
