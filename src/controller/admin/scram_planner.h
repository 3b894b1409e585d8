// Plans AlterUserScramCredentials (KIP-554). A request changes a user at most once. The salted password is not stored: only
// the two keys that are derived from it.
#pragma once
#include "controller/state/controller_view.h"
#include "protocol/messages/alter_user_scram_credentials.h"

namespace moldau {

Result<Plan<protocol::AlterUserScramCredentialsResponse>> plan_scram_credentials(
    const ControllerView& view, const protocol::AlterUserScramCredentialsRequest& request);

}  // namespace moldau
