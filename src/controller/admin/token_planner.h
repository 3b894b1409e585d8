// Plans the creation, renewal and expiry of delegation tokens (KIP-48, KIP-373). The request's handler has checked that the
// connection may make token requests, and that the requester may create a token for its owner.
// Principals are written "User:alice". These responses have error codes, but no messages.
#pragma once
#include <map>
#include <string>

#include "controller/state/controller_view.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/renew_delegation_token.h"

namespace moldau {

// Finds a token by its HMAC, which the image does not have. Follows the image when it is used, and computes each HMAC once.
class TokenIndex {
 public:
  const std::string* find_id(const ControllerView& view, Bytes hmac);  // null: no token has it

 private:
  PersistentMap<std::string, DelegationToken> indexed_;
  std::map<std::string, std::string>
      ids_;  // by the HMAC's hash, so that a lookup's time reveals nothing about HMACs
};

struct TokenCaller {
  std::string principal;
  WallMs now = 0;
};

Result<Plan<protocol::CreateDelegationTokenResponse>> plan_create_token(
    const ControllerView& view, const protocol::CreateDelegationTokenRequest& request,
    const TokenCaller& caller, RandomStream& random);
Result<Plan<protocol::RenewDelegationTokenResponse>> plan_renew_token(
    const ControllerView& view, const protocol::RenewDelegationTokenRequest& request,
    const TokenCaller& caller, TokenIndex& index);
Result<Plan<protocol::ExpireDelegationTokenResponse>> plan_expire_token(
    const ControllerView& view, const protocol::ExpireDelegationTokenRequest& request,
    const TokenCaller& caller, TokenIndex& index);

// One pass that removes expired tokens.
OwnPlan plan_token_removal(const ClusterImage& image, WallMs now);

}  // namespace moldau
