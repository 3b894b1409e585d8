// ConsumerGroupHeartbeat, ConsumerGroupDescribe (KIP-848). While group.version is 0 they return UNSUPPORTED_VERSION, as in Kafka:
// tools then send DescribeGroups, and consumers need group.protocol=classic.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;
void handle_consumer_group_heartbeat(Services& services, Call call);
void handle_consumer_group_describe(Services& services, Call call);

}  // namespace moldau::api
