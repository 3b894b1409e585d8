// The requests that brokers send to a share coordinator (APIs 83 to 87, KIP-932).
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;

void handle_initialize_share_group_state(Services& services, Call call);
void handle_read_share_group_state(Services& services, Call call);
void handle_write_share_group_state(Services& services, Call call);
void handle_delete_share_group_state(Services& services, Call call);
void handle_read_share_group_state_summary(Services& services, Call call);

// A share key of FindCoordinator, as share_coordinator_key() writes it. Empty if it is not GROUP:TOPIC_ID:PARTITION.
std::optional<std::string> canonical_share_key(std::string_view key);

}  // namespace moldau::api
