// The metrics of the transaction coordinator.
#pragma once
#include "coordinator/transaction/driver/transaction_coordinator.h"
#include "ports/metrics.h"

namespace moldau::metrics {

// `coordinator` is null on a node that is only a controller.
void add_transaction_metrics(Registry& registry, const TransactionCoordinator* coordinator);

}  // namespace moldau::metrics
