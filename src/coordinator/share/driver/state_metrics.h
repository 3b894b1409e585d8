// The metrics of the share coordinator and its client.
#pragma once
#include "coordinator/share/driver/share_coordinator.h"
#include "ports/metrics.h"

namespace moldau::share_state {

void add_state_metrics(metrics::Registry& registry, Coordinator& coordinator);

}  // namespace moldau::share_state
