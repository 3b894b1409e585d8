// DescribeUserScramCredentials (version 0): the mechanisms and iterations of users, never their salts or keys (KIP-554).
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;

void handle_describe_user_scram_credentials(Services& services, Call call);

}  // namespace moldau::api
