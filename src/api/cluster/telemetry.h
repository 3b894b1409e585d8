// GetTelemetrySubscriptions and PushTelemetry (KIP-714). As in Kafka, they need no ACL.
// Without telemetry.enable they are not advertised, and get UNSUPPORTED_VERSION.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;

bool is_telemetry(protocol::ApiKey key);

void handle_get_telemetry_subscriptions(Services& services, Call call);
void handle_push_telemetry(Services& services, Call call);

}  // namespace moldau::api
