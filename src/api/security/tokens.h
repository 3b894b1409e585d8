// The requests for delegation tokens (KIP-48, KIP-373). They need a client that has authenticated, and not with a token.
// A broker checks that before it forwards a request, because Kafka's controllers leave the check to it.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;

void handle_create_delegation_token(Services& services, Call call);
void handle_renew_delegation_token(Services& services, Call call);
void handle_expire_delegation_token(Services& services, Call call);
// Lists the tokens that the principal owns, requested or may renew, and those that ACLs let it describe, with their HMACs.
void handle_describe_delegation_token(Services& services, Call call);

}  // namespace moldau::api
