// ShareFetch and ShareAcknowledge (KIP-932), with record limits (KIP-1206) and lock renewal (KIP-1222).
// A ShareAcknowledge is handled as a ShareFetch that acquires nothing.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;

void handle_share_fetch(Services& services, Call call);
void handle_share_acknowledge(Services& services, Call call);

}  // namespace moldau::api
