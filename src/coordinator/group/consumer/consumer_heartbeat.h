// ConsumerGroupHeartbeat: a member joins, reports its partitions and gets the next ones, or leaves. The checks are in Kafka's
// order.
#pragma once
#include "base/result.h"
#include "coordinator/group/consumer/consumer_groups.h"
#include "protocol/messages/consumer_group_heartbeat.h"

namespace moldau::consumer {

using HeartbeatRequest = protocol::ConsumerGroupHeartbeatRequest;
using HeartbeatResponse = protocol::ConsumerGroupHeartbeatResponse;

// The checks that need no group. Errors: INVALID_REQUEST, UNSUPPORTED_ASSIGNOR.
Status check_heartbeat(const HeartbeatRequest& request, int16_t version, const Options& options);

// For a member epoch of 0 or more. `member_id` is the request's, or a new one if it has none. The response points to it.
Result<HeartbeatResponse> plan_heartbeat(ConsumerGroups& groups, GroupDraft& draft,
                                         const HeartbeatRequest& request, std::string_view member_id,
                                         const GroupClient& client, Moment now);

// For a negative member epoch. A static member that will return stays in the group, and gives no Departure.
Result<std::optional<Departure>> plan_leave(GroupDraft& draft, const HeartbeatRequest& request);

}  // namespace moldau::consumer
