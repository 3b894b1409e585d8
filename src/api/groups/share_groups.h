// The members and the offsets of share groups (KIP-932). While share.version is 0 these return UNSUPPORTED_VERSION.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;
void handle_share_group_heartbeat(Services& services, Call call);
void handle_share_group_describe(Services& services, Call call);
void handle_describe_share_group_offsets(Services& services, Call call);
void handle_alter_share_group_offsets(Services& services, Call call);
void handle_delete_share_group_offsets(Services& services, Call call);

}  // namespace moldau::api
