// StreamsGroupHeartbeat, StreamsGroupDescribe, StreamsGroupTopologyDescriptionUpdate (KIP-1071). While streams.version is 0
// they return UNSUPPORTED_VERSION, as in Kafka.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;
// Also creates the group's missing internal topics, with the sender's permissions.
void handle_streams_group_heartbeat(Services& services, Call call);
void handle_streams_group_describe(Services& services, Call call);
void handle_streams_description_update(Services& services, Call call);

}  // namespace moldau::api
