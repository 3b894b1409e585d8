#include "operations/access/users.h"

#include <fmt/format.h>

#include "io/posix/posix_sources.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "security/sasl/scram_salt.h"

namespace moldau::client {
namespace {

// A request can change only one credential of a user.
Status alter_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism,
                        const protocol::AlterUserScramCredentialsRequest& request) {
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->results.empty())
    return fail(ErrorCode::kUnknownServerError, "the AlterUserScramCredentials response lacks user " + name);
  const auto& result = reply->results.front();
  if (result.error_code == 0) return {};
  return std::unexpected(answer_error(fmt::format("user {}, {}", name, sasl::name_of(mechanism)),
                                      result.error_code, result.error_message));
}

}  // namespace

Result<Users> find_users(Cluster& cluster, const std::set<std::string>& names) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.users.emplace();
  for (const std::string& name : names) request.users->push_back({name});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("cannot describe users", reply->error_code, reply->error_message));
  Users users;
  for (const auto& result : reply->results) {
    if (result.error_code != 0 && static_cast<ErrorCode>(result.error_code) != ErrorCode::kResourceNotFound)
      return std::unexpected(
          answer_error(fmt::format("user {}", result.user), result.error_code, result.error_message));
    for (const auto& info : result.credential_infos)
      if (const auto mechanism = sasl::scram_mechanism_of_type(info.mechanism))
        users[std::string(result.user)][*mechanism] = info.iterations;
  }
  return users;
}

Credentials wait_for_credentials(Cluster& cluster, const std::string& name,
                                 const std::function<bool(const Credentials&)>& shows_change) {
  for (Retry retry(cluster, cluster.short_timeout());;) {
    auto users = find_users(cluster, {name});
    if (!users) return {};
    const Credentials& now = (*users)[name];
    if (shows_change(now) ||
        !retry.again(ErrorCode::kUnknownTopicOrPartition, "the broker to apply the change"))
      return now;
  }
}

Status set_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism,
                      std::string_view password, int32_t iterations) {
  const std::string salt = sasl::scram_salt(io::PosixRandom().uuid().text());
  const std::string salted = sasl::salted_password(mechanism, password, salt, iterations);
  protocol::AlterUserScramCredentialsRequest request;
  request.upsertions.push_back(
      {name, static_cast<int8_t>(mechanism), iterations, as_bytes(salt), as_bytes(salted)});
  return alter_credential(cluster, name, mechanism, request);
}

Status delete_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism) {
  protocol::AlterUserScramCredentialsRequest request;
  request.deletions.push_back({name, static_cast<int8_t>(mechanism)});
  return alter_credential(cluster, name, mechanism, request);
}

}  // namespace moldau::client
