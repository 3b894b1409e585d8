// The plans by which members join a streams group, update their metadata, and leave. Requests have passed check_heartbeat().
#pragma once
#include "coordinator/group/streams/heartbeat_checks.h"
#include "coordinator/group/streams/streams_draft.h"

namespace moldau::streams {

// For a heartbeat with epoch 0: checks that the member may join, stores the group's first topology, and lets a static member
// take over from its predecessor.
Status admit_member(StreamsDraft& draft, const HeartbeatRequest& request, int32_t max_size);
// For a heartbeat with a positive epoch.
Status check_member(const StreamsGroup& group, const HeartbeatRequest& request,
                    const std::optional<Tasks>& owned);
// Stores the sender's metadata. Returns the cause if that requires a rebalance.
std::optional<std::string> update_member(StreamsDraft& draft, const HeartbeatRequest& request,
                                         const GroupClient& client);
// For a heartbeat with a negative epoch.
Status plan_leave(StreamsDraft& draft, const HeartbeatRequest& request);

}  // namespace moldau::streams
