#include <fmt/format.h>

#include <algorithm>

#include "console/api/access/denial.h"
#include "console/api/access/handlers.h"
#include "console/api/input.h"
#include "console/api/warnings.h"
#include "operations/access/unmatched.h"
#include "operations/access/users.h"

namespace moldau::console {
namespace {

Result<std::string> user_parameter(const Call& call) {
  TRY_ASSIGN(std::string name, text_parameter(call, "name"));
  if (name.empty() || name.contains('\0')) return invalid_request("name must not be empty or contain NUL.");
  return name;
}

// Each mechanism takes a request of its own, so a failure may come between them.
std::unexpected<Error> credential_failure(Status failed, std::string_view action) {
  failed.error().message += " (a former password may still be valid)";
  return std::unexpected(with_worded_denial(std::move(failed), action, "Alter").error());
}

}  // namespace

Result<json::Object> list_users(const Call& call) {
  TRY_ASSIGN(const client::Users users,
             with_worded_denial(client::find_users(call.cluster, {}), "list users", "Describe"));
  json::Array rows;
  for (const auto& [name, credentials] : users) {
    json::Array listed;
    for (const auto& [mechanism, iterations] : credentials)
      listed.push_back(json::Object{{"mechanism", sasl::name_of(mechanism)}, {"iterations", iterations}});
    rows.push_back(json::Object{{"name", name}, {"credentials", std::move(listed)}});
  }
  return json::Object{{"users", std::move(rows)}};
}

// Sets both mechanisms, so that no former password stays valid.
Result<json::Object> set_user(const Call& call) {
  TRY_ASSIGN(const std::string name, user_parameter(call));
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"password", "iterations"}));
  TRY_ASSIGN(const std::string password, body.text("password"));
  if (password.empty() || password.contains('\0'))
    return invalid_request("password must not be empty or contain NUL.");
  TRY_ASSIGN(const auto given,
             body.optional_integer("iterations", {sasl::kMinScramIterations, sasl::kMaxScramIterations}));
  const auto iterations = static_cast<int32_t>(given.value_or(sasl::kMinScramIterations));
  TRY_ASSIGN(const bool is_new, flag_parameter(call, "new"));
  if (is_new) {
    client::MatchWarnings doubts = client::user_name_warnings(name);
    if (const auto users = client::find_users(call.cluster, {}); users && users->contains(name))
      doubts = {
          fmt::format("User {} exists. This replaces the password, and closes the user's connections", name)};
    TRY(require_consent(call, doubts));
  }
  client::Credentials changed;
  for (const sasl::ScramMechanism mechanism : sasl::kScramMechanisms) {
    const Status set = client::set_credential(call.cluster, name, mechanism, password, iterations);
    if (!set) return credential_failure(set, "change users");
    changed[mechanism] = iterations;
  }
  client::wait_for_credentials(call.cluster, name,
                               [&](const client::Credentials& now) { return now == changed; });
  Warnings warnings;
  if (name.starts_with("User:"))
    warnings.add("User: is now part of the name. Only ACLs and super.users take that prefix.");
  return warnings.done();
}

Result<json::Object> delete_user(const Call& call) {
  TRY_ASSIGN(const std::string name, user_parameter(call));
  TRY(client::check_no_node_logs_in_as(call.cluster, name));
  bool existed = false;
  for (const sasl::ScramMechanism mechanism : sasl::kScramMechanisms) {
    const Status deleted = client::delete_credential(call.cluster, name, mechanism);
    if (!deleted && deleted.error().code == ErrorCode::kResourceNotFound) continue;
    if (!deleted) return credential_failure(deleted, "delete users");
    existed = true;
  }
  if (!existed) return fail(ErrorCode::kResourceNotFound, fmt::format("User {} does not exist.", name));
  client::wait_for_credentials(call.cluster, name,
                               [](const client::Credentials& now) { return now.empty(); });
  return Warnings().done();
}

}  // namespace moldau::console
