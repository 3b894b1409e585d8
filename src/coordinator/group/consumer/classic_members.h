// The requests of classic members in a consumer group (KIP-848). The coordinator assigns, so no such member is ever the leader and
// no request waits. A member's generation is its member epoch, and REBALANCE_IN_PROGRESS makes it rejoin for its next step.
#pragma once
#include "base/result.h"
#include "coordinator/group/consumer/consumer_groups.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/sync_group.h"

namespace moldau::consumer {

// The checks before a new member is given its id.
Status check_classic_join(const ConsumerGroup& group, const Options& options,
                          const protocol::JoinGroupRequest& request, std::string_view member_id);
// `member_id` is the request's, or a new one if it has none. With `keep_target` no target assignment is computed.
Status plan_classic_join(ConsumerGroups& groups, GroupDraft& draft, const protocol::JoinGroupRequest& request,
                         std::string_view member_id, const GroupClient& client, bool keep_target, Moment now);

// Returns the member's embedded assignment.
Result<std::string> classic_sync(ConsumerGroups& groups, const ConsumerGroup& group,
                                 const protocol::SyncGroupRequest& request, Instant now);

ErrorCode classic_heartbeat(ConsumerGroups& groups, const ConsumerGroup& group,
                            const protocol::HeartbeatRequest& request, Instant now);

// Administrators also remove members of the consumer protocol with this request.
std::optional<Departure> classic_leave(const ConsumerGroup& group, const protocol::LeaveGroupRequest& request,
                                       protocol::LeaveGroupResponse& response);

}  // namespace moldau::consumer
