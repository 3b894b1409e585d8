#include "operations/access/users.h"

#include <fmt/format.h>

#include "base/arena.h"
#include "base/json/json.h"
#include "io/posix/posix_sources.h"
#include "operations/admin/text_reports.h"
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

Status add_logins(std::string_view report, VitalLogins& logins) {
  TRY_ASSIGN(const json::Value value, json::parse(report));
  logins.caller = json::as_string(json::find(&value, "caller")).value_or("");
  for (const auto& [name, into] : {std::pair("nodes", &logins.nodes), {"super_users", &logins.super_users}})
    if (const json::Value* list = json::find(&value, name); list && list->is_array())
      for (const json::Value& each : list->get_array()) into->emplace(json::as_string(&each).value_or(""));
  return {};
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

// The first request gets the salts, and the second has the keys that the passwords give with those.
Result<std::map<std::string, bool>> compare_passwords(Cluster& cluster,
                                                      const std::map<std::string, std::string>& passwords) {
  std::map<std::string, bool> equal;
  if (passwords.empty()) return equal;
  protocol::DescribeUserScramCredentialsRequest request{.compares_passwords = true};
  request.users.emplace();
  for (const auto& entry : passwords) request.users->push_back({entry.first});
  TRY_ASSIGN(const auto salts, cluster.ask(request));
  Arena keys;
  request.users->clear();
  for (const auto& result : salts->results) {
    const auto password = passwords.find(std::string(result.user));
    if (password == passwords.end()) continue;
    std::vector<protocol::DescribeUserScramCredentialsRequest::Candidate> stored;
    for (const auto& info : result.credential_infos) {
      const auto mechanism = sasl::scram_mechanism_of_type(info.mechanism);
      if (!mechanism || info.salt.empty() || info.iterations < 1 ||
          info.iterations > sasl::kMaxScramIterations)
        continue;
      const std::string salted =
          sasl::salted_password(*mechanism, password->second, as_text(info.salt), info.iterations);
      stored.push_back({as_bytes(keys.keep(sasl::stored_key(*mechanism, salted)))});
    }
    if (!stored.empty()) request.users->push_back({password->first, std::move(stored)});
  }
  if (request.users->empty()) return equal;
  TRY_ASSIGN(const auto compared, cluster.ask(request));
  for (const auto& result : compared->results)
    if (!result.credential_infos.empty() && !result.credential_infos.front().salt.empty())
      equal[std::string(result.user)] =
          std::ranges::all_of(result.credential_infos, [](const auto& info) { return info.has_stored_key; });
  return equal;
}

Result<VitalLogins> read_vital_logins(Cluster& cluster) {
  TRY(cluster.learn_brokers());
  VitalLogins logins;
  for (const auto& [broker, text] : request_broker_texts(cluster, ReportKind::kLogins, cluster.timeout())) {
    if (!text)
      return fail(text.error().code, fmt::format("broker {}: {}", broker.value, text.error().message));
    TRY(add_logins(*text, logins));
  }
  if (logins.caller.empty()) return fail(ErrorCode::kBrokerNotAvailable, "no broker is active");
  return logins;
}

Status check_no_node_logs_in_as(Cluster& cluster, const std::string& name) {
  TRY(cluster.learn_brokers());
  for (const auto& [broker, text] :
       request_broker_texts(cluster, ReportKind::kLogins, cluster.short_timeout()))
    if (VitalLogins logins; text && add_logins(*text, logins) && logins.nodes.contains("User:" + name))
      return fail(
          ErrorCode::kPolicyViolation,
          fmt::format(
              "broker {} logs in to the other nodes as user {}. First give the nodes another user, as "
              "docs/deploy/users.md describes",
              broker.value, name));
  return {};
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
