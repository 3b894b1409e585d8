#include "api/security/tokens.h"

#include <algorithm>
#include <set>

#include "api/access.h"
#include "api/forward.h"
#include "base/arena.h"
#include "metadata/security/token_principals.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/renew_delegation_token.h"
#include "security/sasl/scram_keys.h"

namespace moldau::api {
namespace {

constexpr int64_t kTokenErrorTimestamp = -1;

std::string requester_of(const Call& call) {
  return join_principal(call.client().principal.type, call.client().principal.name);
}

// The principal is anonymous on PLAINTEXT, and on SSL without a client certificate.
bool may_request_tokens(const Call& call) {
  const ports::Principal& principal = call.client().principal;
  return !principal.token_authenticated && principal != ports::Principal();
}

ErrorCode check_token_creation(Services& services, const Call& call,
                               const protocol::CreateDelegationTokenRequest& request,
                               const std::string& owner) {
  if (!may_request_tokens(call)) return ErrorCode::kDelegationTokenRequestNotAllowed;
  if (owner != requester_of(call) &&
      !Access(services, call).allows(AclOperation::kCreateTokens, ResourceType::kUser, owner))
    return ErrorCode::kDelegationTokenAuthorizationFailed;
  const bool owner_lacks_type =
      !request.owner_principal_type && !request.owner_principal_name.value_or("").empty();
  if (owner_lacks_type ||
      std::ranges::any_of(request.renewers, [](const auto& r) { return r.principal_type != "User"; }))
    return ErrorCode::kInvalidPrincipalType;
  return ErrorCode::kNone;
}

template <class Request>
void change_token(Services& services, Call call) {
  if (!call.decode<Request>()) return;
  if (may_request_tokens(call)) return forward_or_submit(services, std::move(call));
  call.reply(typename Request::Response{
      .error_code = static_cast<int16_t>(ErrorCode::kDelegationTokenRequestNotAllowed),
      .expiry_timestamp_ms = kTokenErrorTimestamp});
}

// Whether the owner, the requester or a renewer is one of `principals`.
bool involves_any(const DelegationToken& token, const std::set<std::string>& principals) {
  const auto is_listed = [&](const std::string& principal) { return principals.contains(principal); };
  return is_listed(token.owner) || is_listed(token.requester) ||
         std::ranges::any_of(token.renewers, is_listed);
}

std::string_view token_secret_key(const Services& services) {
  const auto key = services.configs.given().find("delegation.token.secret.key");
  return key == services.configs.given().end() ? std::string_view() : key->second;
}

}  // namespace

void handle_create_delegation_token(Services& services, Call call) {
  const auto request = call.decode<protocol::CreateDelegationTokenRequest>();
  if (!request) return;
  const std::string requester = requester_of(call), owner = requested_owner(*request, requester);
  const ErrorCode code = check_token_creation(services, call, *request, owner);
  if (code == ErrorCode::kNone) return forward_or_submit(services, std::move(call));
  protocol::CreateDelegationTokenResponse response{.error_code = static_cast<int16_t>(code)};
  set_token_principals(response, owner, requester);
  response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms =
      kTokenErrorTimestamp;
  call.reply(response);
}

void handle_renew_delegation_token(Services& services, Call call) {
  change_token<protocol::RenewDelegationTokenRequest>(services, std::move(call));
}

void handle_expire_delegation_token(Services& services, Call call) {
  change_token<protocol::ExpireDelegationTokenRequest>(services, std::move(call));
}

void handle_describe_delegation_token(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeDelegationTokenRequest>();
  if (!request) return;
  if (!may_request_tokens(call)) return call.refuse(*request, {ErrorCode::kDelegationTokenRequestNotAllowed});
  const std::string_view secret_key = token_secret_key(services);
  if (secret_key.empty()) return call.refuse(*request, {ErrorCode::kDelegationTokenAuthDisabled});

  const std::set<std::string> requester{requester_of(call)};
  std::set<std::string> owners;
  if (request->owners)
    for (const auto& owner : *request->owners)
      owners.insert(join_principal(owner.principal_type, owner.principal_name));
  const Access access(services, call);
  protocol::DescribeDelegationTokenResponse response;
  Arena hmacs;
  services.image(call.lane())
      .security()
      .tokens.for_each([&](const std::string& id, const DelegationToken& token) {
        if (request->owners && !involves_any(token, owners)) return;
        if (!involves_any(token, requester) &&
            !access.allows_quietly(AclOperation::kDescribe, ResourceType::kDelegationToken, id) &&
            !access.allows_quietly(AclOperation::kDescribeTokens, ResourceType::kUser, token.owner))
          return;
        auto& described = response.tokens.emplace_back();
        set_token_principals(described, token.owner, token.requester);
        described.issue_timestamp = token.issue_timestamp;
        described.expiry_timestamp = token.expiry_timestamp;
        described.max_timestamp = token.max_timestamp;
        described.token_id = id;
        described.hmac = hmacs.keep_bytes(sasl::token_hmac(secret_key, id));
        for (const std::string& renewer : token.renewers) {
          const auto [type, name] = split_principal(renewer);
          described.renewers.push_back({type, name});
        }
      });
  call.reply(response);
}

}  // namespace moldau::api
