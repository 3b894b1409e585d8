// The rules for a StreamsGroupHeartbeat request that do not depend on its group.
#pragma once
#include "base/result.h"
#include "protocol/messages/streams_group_heartbeat.h"

namespace moldau::streams {

using HeartbeatRequest = protocol::StreamsGroupHeartbeatRequest;
using HeartbeatResponse = protocol::StreamsGroupHeartbeatResponse;

inline constexpr size_t kMaxClientTags = 100;
inline constexpr size_t kMaxClientTagBytes = 1000;  // key and value

// Error: INVALID_REQUEST if one is blank.
Status check_ids(std::string_view group_id, std::string_view member_id);
// Errors: INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY. The request's handler checks the names of topics.
Status check_heartbeat(const HeartbeatRequest& request);

}  // namespace moldau::streams
