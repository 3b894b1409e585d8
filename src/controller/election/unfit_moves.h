// Takes leaderships and places in the ISR from a broker that is degraded or has a full disk (docs/internals/degraded-brokers.md). Pure.
#pragma once
#include "controller/state/controller_view.h"

namespace moldau {

// At most `limit` changes. A leader that stays in an ISR with slack gets a hand-over, as for a preferred election.
OwnPlan plan_unfit_moves(const ControllerView& view, BrokerId broker, size_t limit);

// For a degraded broker, which may not get the metadata that names its successors. `moving`: plan_unfit_moves() will follow.
std::vector<protocol::BrokerHeartbeatResponse::KeptLeadership> kept_leaderships(const ControllerView& view,
                                                                                BrokerId broker, bool moving);

}  // namespace moldau
