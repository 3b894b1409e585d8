// Moves leaderships from replicas on full disks to in-sync replicas with space (docs/internals/disk-space.md). Pure.
#pragma once
#include "controller/state/controller_view.h"

namespace moldau {

// At most `limit` changes. A partition with slack gets a hand-over, as for a preferred election.
OwnPlan plan_full_leaders(const ControllerView& view, size_t limit);

}  // namespace moldau
