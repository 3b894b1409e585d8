#include "controller/admin/token_planner.h"

#include <algorithm>

#include "controller/admin/security_records.h"
#include "metadata/security/token_principals.h"
#include "protocol/metadata/delegation_token_record.h"
#include "protocol/metadata/remove_delegation_token_record.h"
#include "security/sasl/scram_keys.h"

namespace moldau {
namespace {

constexpr size_t kMaxTokenRemovalsPerPass = 1000;

// A request can shorten a configured period, but not extend it.
int64_t period_within(int64_t configured_ms, int64_t requested_ms) {
  return requested_ms > 0 ? std::min(configured_ms, requested_ms) : configured_ms;
}

std::string hash_of_hmac(std::string_view hmac) {
  return sasl::scram_hash(sasl::ScramMechanism::kSha256, hmac);
}

ErrorCode check_tokens_enabled(const ControllerView& view) {
  if (view.options.tokens.secret_key.empty()) return ErrorCode::kDelegationTokenAuthDisabled;
  return has_metadata_version(view.image, "3.6-IV2") ? ErrorCode::kNone : ErrorCode::kUnsupportedVersion;
}

bool may_renew(const DelegationToken& token, const std::string& principal) {
  return token.owner == principal || std::ranges::find(token.renewers, principal) != token.renewers.end();
}

void add_token_record(RecordBuffer& records, std::string_view id, const DelegationToken& token,
                      WallMs expiry) {
  records.add(protocol::DelegationTokenRecord{.owner = token.owner,
                                              .requester = token.requester,
                                              .renewers = std::vector<std::string_view>(
                                                  token.renewers.begin(), token.renewers.end()),
                                              .issue_timestamp = token.issue_timestamp,
                                              .max_timestamp = token.max_timestamp,
                                              .expiration_timestamp = expiry,
                                              .token_id = id},
              0);
}

// `change(id, token, records)` returns the new expiry time, or an error code.
template <class Response, class Change>
Plan<Response> plan_token_change(const ControllerView& view, Bytes hmac, TokenIndex& index,
                                 const Change& change) {
  Plan<Response> plan;
  const auto find_and_change = [&]() -> Result<WallMs> {
    if (const ErrorCode code = check_tokens_enabled(view); code != ErrorCode::kNone) return fail(code);
    const std::string* id = index.find_id(view, hmac);
    if (!id) return fail(ErrorCode::kDelegationTokenNotFound);
    return change(*id, *view.image.security().token(*id), plan.records);
  };
  if (const Result<WallMs> expiry = find_and_change())
    plan.response.expiry_timestamp_ms = *expiry;
  else
    plan.response.error_code = static_cast<int16_t>(expiry.error().code);
  return plan;
}

}  // namespace

const std::string* TokenIndex::find_id(const ControllerView& view, Bytes hmac) {
  const auto& tokens = view.image.security().tokens;
  decltype(indexed_)::for_each_difference(
      indexed_, tokens,
      [&](const std::string& id, const DelegationToken* before, const DelegationToken* after) {
        if (before && after) return;
        std::string key = hash_of_hmac(sasl::token_hmac(view.options.tokens.secret_key, id));
        if (after)
          ids_.emplace(std::move(key), id);
        else
          ids_.erase(key);
      });
  indexed_ = tokens;
  const auto found = ids_.find(hash_of_hmac(as_text(hmac)));
  return found == ids_.end() ? nullptr : &found->second;
}

Result<Plan<protocol::CreateDelegationTokenResponse>> plan_create_token(
    const ControllerView& view, const protocol::CreateDelegationTokenRequest& request,
    const TokenCaller& caller, RandomStream& random) {
  Plan<protocol::CreateDelegationTokenResponse> plan;
  auto& response = plan.response;
  DelegationToken token{.owner = requested_owner(request, caller.principal),
                        .requester = caller.principal,
                        .issue_timestamp = caller.now};
  set_token_principals(response, plan.arena.keep(token.owner), plan.arena.keep(token.requester));
  response.error_code = static_cast<int16_t>(check_tokens_enabled(view));
  if (response.error_code != 0) return plan;

  const TokenOptions& options = view.options.tokens;
  token.max_timestamp =
      wall_after(caller.now, period_within(options.max_lifetime_ms, request.max_lifetime_ms));
  token.expiry_timestamp = std::min(token.max_timestamp, wall_after(caller.now, options.expiry_time_ms));
  for (const auto& renewer : request.renewers)
    token.renewers.push_back(join_principal(renewer.principal_type, renewer.principal_name));
  response.token_id = plan.arena.keep(random.uuid().text());
  response.hmac = plan.arena.keep_bytes(sasl::token_hmac(options.secret_key, response.token_id));
  response.issue_timestamp_ms = token.issue_timestamp;
  response.expiry_timestamp_ms = token.expiry_timestamp;
  response.max_timestamp_ms = token.max_timestamp;
  add_token_record(plan.records, response.token_id, token, token.expiry_timestamp);
  return plan;
}

Result<Plan<protocol::RenewDelegationTokenResponse>> plan_renew_token(
    const ControllerView& view, const protocol::RenewDelegationTokenRequest& request,
    const TokenCaller& caller, TokenIndex& index) {
  const auto renew = [&](const std::string& id, const DelegationToken& token,
                         RecordBuffer& records) -> Result<WallMs> {
    if (token.is_expired(caller.now)) return fail(ErrorCode::kDelegationTokenExpired);
    if (!may_renew(token, caller.principal)) return fail(ErrorCode::kDelegationTokenOwnerMismatch);
    const int64_t period_ms = period_within(view.options.tokens.expiry_time_ms, request.renew_period_ms);
    const WallMs expiry = std::min(token.max_timestamp, wall_after(caller.now, period_ms));
    add_token_record(records, id, token, expiry);
    return expiry;
  };
  return plan_token_change<protocol::RenewDelegationTokenResponse>(view, request.hmac, index, renew);
}

Result<Plan<protocol::ExpireDelegationTokenResponse>> plan_expire_token(
    const ControllerView& view, const protocol::ExpireDelegationTokenRequest& request,
    const TokenCaller& caller, TokenIndex& index) {
  const auto expire = [&](const std::string& id, const DelegationToken& token,
                          RecordBuffer& records) -> Result<WallMs> {
    if (!may_renew(token, caller.principal)) return fail(ErrorCode::kDelegationTokenOwnerMismatch);
    if (request.expiry_time_period_ms < 0) {
      records.add(protocol::RemoveDelegationTokenRecord{id}, 0);
      return caller.now;
    }
    if (token.is_expired(caller.now)) return fail(ErrorCode::kDelegationTokenExpired);
    const WallMs expiry =
        std::min(token.max_timestamp, wall_after(caller.now, request.expiry_time_period_ms));
    add_token_record(records, id, token, expiry);
    return expiry;
  };
  return plan_token_change<protocol::ExpireDelegationTokenResponse>(view, request.hmac, index, expire);
}

OwnPlan plan_token_removal(const ClusterImage& image, WallMs now) {
  OwnPlan plan;
  plan.atomic = false;
  image.security().tokens.for_each_from(std::string_view(),
                                        [&](const std::string& id, const DelegationToken& token) {
                                          if (token.is_expired(now))
                                            plan.records.add(protocol::RemoveDelegationTokenRecord{id}, 0);
                                          plan.more = plan.records.size() == kMaxTokenRemovalsPerPass;
                                          return !plan.more;
                                        });
  return plan;
}

}  // namespace moldau
