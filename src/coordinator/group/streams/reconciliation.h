// Reconciliation: the steps by which a member of a streams group gets from its current tasks to its target.
//
// A member first gives up what it must, at its old epoch. It then moves to the target's epoch, and gets each new task once no
// other member's copy is in the way. A copy changes its role in place, so that the member keeps its state.
#pragma once
#include "coordinator/group/streams/streams_group.h"

namespace moldau::streams {

// `owned` is what the member reports in this heartbeat. Returns nullopt if nothing changes.
std::optional<CurrentAssignment> reconcile(const StreamsGroup& group, const Member& member,
                                           const std::optional<Tasks>& owned);

}  // namespace moldau::streams
