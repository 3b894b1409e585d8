// Moves leaderships from replicas with damaged records to in-sync replicas without (docs/internals/trusted-logs.md). Pure.
#pragma once
#include "controller/state/controller_view.h"

namespace moldau {

// At most `limit` changes. A partition with slack gets a hand-over, as for a preferred election.
OwnPlan plan_damaged_leaders(const ControllerView& view, size_t limit);

}  // namespace moldau
