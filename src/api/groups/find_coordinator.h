// FindCoordinator: which broker leads the partition that a group's, or a transaction's, state is kept in.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;
// Creates the coordinator's internal topic if it is missing, and responds when it exists. COORDINATOR_NOT_AVAILABLE if
// that fails or takes too long.
void handle_find_coordinator(Services& services, Call call);

}  // namespace moldau::api
