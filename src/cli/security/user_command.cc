#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <set>

#include "cli/command_line.h"
#include "cli/security/option_checks.h"
#include "cli/security/password_input.h"
#include "cli/security/security_commands.h"
#include "io/posix/posix_sources.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/scram_salt.h"

namespace moldau::cli {
namespace {

using sasl::ScramMechanism;
using Credentials = std::map<ScramMechanism, int32_t>;  // the iterations
using Users = std::map<std::string, Credentials>;

struct UserOptions {
  std::vector<std::string> names;
  std::string mechanism, password_file;
  int32_t iterations = sasl::kMinScramIterations;

  std::vector<ScramMechanism> mechanisms() const {
    if (const auto one = sasl::scram_mechanism_named(mechanism)) return {*one};
    return {sasl::kScramMechanisms.begin(), sasl::kScramMechanisms.end()};
  }
};

// Without names: all users. A named user without credentials is left out.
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

// The user's credentials, once this broker shows a change or the short timeout is over. Empty if they cannot be described.
template <class Predicate>
Credentials wait_for_credentials(Cluster& cluster, const std::string& name, const Predicate& shows_change) {
  for (Retry retry(cluster, cluster.short_timeout());;) {
    auto users = find_users(cluster, {name});
    if (!users) return {};
    const Credentials& now = (*users)[name];
    if (shows_change(now) ||
        !retry.again(ErrorCode::kUnknownTopicOrPartition, "the broker to apply the change"))
      return now;
  }
}

// A request can change only one credential of a user.
Status alter_credential(Cluster& cluster, const std::string& name, ScramMechanism mechanism,
                        const protocol::AlterUserScramCredentialsRequest& request) {
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->results.empty())
    return fail(ErrorCode::kUnknownServerError, "the AlterUserScramCredentials response lacks user " + name);
  const auto& result = reply->results.front();
  if (result.error_code == 0) return {};
  return std::unexpected(answer_error(fmt::format("user {}, {}", name, sasl::name_of(mechanism)),
                                      result.error_code, result.error_message));
}

void print_credentials(Session& session, const Users& users) {
  Table table{"credentials", {"user", "mechanism", "iterations"}, {}};
  for (const auto& [name, credentials] : users)
    for (const auto& [mechanism, iterations] : credentials)
      table.rows.push_back({name, sasl::name_of(mechanism), iterations});
  if (!table.rows.empty() || session.format == Format::kJson) print(session.out, session.format, table);
}

Error no_credential(const std::string& name, const std::string& mechanism) {
  return {ErrorCode::kResourceNotFound,
          fmt::format("user {} has no {} credential", name, mechanism.empty() ? "SCRAM" : mechanism)};
}

Status run_user_list(Session& session) {
  TRY_ASSIGN(const Users users, find_users(session.cluster, {}));
  Table table{"users", {"user", "mechanisms"}, {}};
  for (const auto& [name, credentials] : users) {
    std::vector<std::string> mechanisms;
    mechanisms.reserve(credentials.size());
    for (const auto& credential : credentials) mechanisms.emplace_back(sasl::name_of(credential.first));
    table.rows.push_back({name, mechanisms});
  }
  print(session.out, session.format, table);
  return {};
}

Status run_user_describe(Session& session, const UserOptions& options) {
  const std::set<std::string> names(options.names.begin(), options.names.end());
  TRY_ASSIGN(const Users users, find_users(session.cluster, names));
  print_credentials(session, users);
  for (const std::string& name : names)
    if (!users.contains(name)) session.failed(no_credential(name, ""));
  return {};
}

Status run_user_set(Session& session, const UserOptions& options) {
  const std::string& name = options.names.front();
  if (name.starts_with("User:"))
    session.warn("User: becomes part of the user's name. Only ACLs and super.users take that prefix");
  TRY_ASSIGN(const std::string password, read_new_password(session, options.password_file));
  Credentials changed;
  for (const ScramMechanism mechanism : options.mechanisms()) {
    const std::string salt = sasl::scram_salt(io::PosixRandom().uuid().text());
    const std::string salted = sasl::salted_password(mechanism, password, salt, options.iterations);
    protocol::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back(
        {name, static_cast<int8_t>(mechanism), options.iterations, as_bytes(salt), as_bytes(salted)});
    if (const Status done = alter_credential(session.cluster, name, mechanism, request); !done) {
      session.failed(done.error());
      break;
    }
    changed[mechanism] = options.iterations;
  }
  print_credentials(session, {{name, changed}});
  if (changed.empty()) return {};
  const auto has_changed = [&](const Credentials& now) { return std::ranges::includes(now, changed); };
  for (const auto& credential : wait_for_credentials(session.cluster, name, has_changed))
    if (!changed.contains(credential.first))
      session.warn(fmt::format("user {} also has a {} credential, whose password stays valid", name,
                               sasl::name_of(credential.first)));
  return {};
}

Status run_user_delete(Session& session, const UserOptions& options) {
  Table table{"deleted", {"user", "mechanism"}, {}};
  const std::vector<ScramMechanism> mechanisms = options.mechanisms();
  for (const std::string& name : std::set<std::string>(options.names.begin(), options.names.end())) {
    size_t missing = 0, deleted = 0;
    for (const ScramMechanism mechanism : mechanisms) {
      protocol::AlterUserScramCredentialsRequest request;
      request.deletions.push_back({name, static_cast<int8_t>(mechanism)});
      const Status done = alter_credential(session.cluster, name, mechanism, request);
      if (done) {
        ++deleted;
        table.rows.push_back({name, sasl::name_of(mechanism)});
      } else if (done.error().code == ErrorCode::kResourceNotFound) {
        ++missing;
      } else {
        session.failed(done.error());
        break;
      }
    }
    if (missing == mechanisms.size()) session.failed(no_credential(name, options.mechanism));
    if (deleted == 0) continue;
    wait_for_credentials(session.cluster, name, [&](const Credentials& now) {
      return std::ranges::none_of(mechanisms, [&](ScramMechanism m) { return now.contains(m); });
    });
  }
  if (!table.rows.empty() || session.format == Format::kJson) print(session.out, session.format, table);
  return {};
}

CLI::App& add_user_action(CommandLine& line, const std::string& action, const std::string& description,
                          Status (*run)(Session&, const UserOptions&),
                          const std::shared_ptr<UserOptions>& options) {
  CLI::App& app = line.add(action, description, [run, options](Session& s) { return run(s, *options); });
  app.add_option("NAME", options->names, "the user's name, without User:")
      ->required()
      ->check(refuse_empty_value);
  return app;
}

void add_mechanism_option(CLI::App& app, UserOptions& options) {
  app.add_option("--mechanism", options.mechanism, "only this mechanism, instead of both")
      ->transform(CLI::IsMember({"SCRAM-SHA-256", "SCRAM-SHA-512"}, CLI::ignore_case));
}

// Takes all arguments and refuses the surplus itself: the parser's error would repeat a password that was given as one.
Status run_user_set_one(Session& session, const UserOptions& options) {
  if (options.names.size() == 1) return run_user_set(session, options);
  return invalid_request(
      "give one name. The password is read from the prompt, standard input or --password-file");
}

void add_user_actions(CommandLine& line) {
  auto options = std::make_shared<UserOptions>();
  line.add("list", "list the users that have SCRAM credentials", run_user_list);
  add_user_action(line, "describe", "show the mechanisms and iterations of users", run_user_describe,
                  options);

  CLI::App& set = add_user_action(
      line, "set", "create a user or change its password, which is read from the prompt or standard input",
      run_user_set_one, options);
  add_mechanism_option(set, *options);
  set.add_option("--password-file", options->password_file, "read the password from this file")
      ->check(refuse_empty_value);
  set.add_option("--iterations", options->iterations, "of the password's hash")
      ->check(CLI::Range(sasl::kMinScramIterations, sasl::kMaxScramIterations))
      ->capture_default_str();

  add_mechanism_option(
      add_user_action(line, "delete",
                      "delete the credentials of users; their ACLs, tokens and connections stay",
                      run_user_delete, options),
      *options);
}

}  // namespace

ClientCommand user_command() {
  return {"user", "list, describe, set and delete SCRAM users", add_user_actions};
}

}  // namespace moldau::cli
