// SaslHandshake and SaslAuthenticate where no exchange can begin: on a listener without SASL, or inside a session.
// The exchanges themselves never reach a handler (net/sasl_session.h).
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;

void handle_sasl_handshake(Services& services, Call call);
void handle_sasl_authenticate(Services& services, Call call);

}  // namespace moldau::api
