#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <set>

#include "cli/command_line.h"
#include "cli/security/option_checks.h"
#include "cli/security/password_input.h"
#include "cli/security/security_commands.h"
#include "operations/access/unmatched.h"
#include "operations/access/users.h"

namespace moldau::cli {
namespace {

using sasl::ScramMechanism;

struct UserOptions {
  std::vector<std::string> names;
  std::string mechanism, password_file;
  int32_t iterations = sasl::kMinScramIterations;

  std::vector<ScramMechanism> mechanisms() const {
    if (const auto one = sasl::scram_mechanism_named(mechanism)) return {*one};
    return {sasl::kScramMechanisms.begin(), sasl::kScramMechanisms.end()};
  }
};

Table credentials_table(const Users& users) {
  Table table{"credentials", {"user", "mechanism", "iterations"}, {}};
  for (const auto& [name, credentials] : users)
    for (const auto& [mechanism, iterations] : credentials)
      table.rows.push_back({name, sasl::name_of(mechanism), iterations});
  return table;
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
  if (!users.empty() || session.format == Format::kJson)
    print(session.out, session.format, credentials_table(users));
  for (const std::string& name : names)
    if (!users.contains(name)) session.failed(no_credential(name, ""));
  return {};
}

Status run_user_set(Session& session, const UserOptions& options) {
  const std::string& name = options.names.front();
  for (const std::string& warning : user_name_warnings(name)) session.warn(warning);
  TRY_ASSIGN(const std::string password, read_new_password(session, options.password_file));
  for (const std::string& warning : password_warnings(password)) session.warn(warning);
  const bool existed = !find_users(session.cluster, {name}).value_or(Users()).empty();
  Credentials changed;
  for (const ScramMechanism mechanism : options.mechanisms()) {
    if (const Status done = set_credential(session.cluster, name, mechanism, password, options.iterations);
        !done) {
      session.failed(done.error());
      break;
    }
    changed[mechanism] = options.iterations;
  }
  session.conclude(
      fmt::format("Set the password of user {}{}.", name,
                  changed.size() == 1 ? fmt::format(" for {}", sasl::name_of(changed.begin()->first)) : ""),
      credentials_table({{name, changed}}));
  if (changed.empty()) return {};
  if (existed && session.is_read_by_person())
    session.warn(
        "clients that have the former password can no longer log in, and Moldau closes their connections");
  const auto has_changed = [&](const Credentials& now) { return std::ranges::includes(now, changed); };
  for (const auto& credential : wait_for_credentials(session.cluster, name, has_changed))
    if (!changed.contains(credential.first))
      session.warn(fmt::format("user {} also has a {} credential, whose password stays valid", name,
                               sasl::name_of(credential.first)));
  return {};
}

Status run_user_delete(Session& session, const UserOptions& options) {
  Table table{"deleted", {"user", "mechanism"}, {}};
  std::vector<std::string> changed;
  const std::vector<ScramMechanism> mechanisms = options.mechanisms();
  for (const std::string& name : std::set<std::string>(options.names.begin(), options.names.end())) {
    if (const Status unused = check_no_node_logs_in_as(session.cluster, name); !unused) {
      session.failed(unused.error());
      continue;
    }
    size_t missing = 0, deleted = 0;
    for (const ScramMechanism mechanism : mechanisms) {
      const Status done = delete_credential(session.cluster, name, mechanism);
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
    changed.push_back(name);
    wait_for_credentials(session.cluster, name, [&](const Credentials& now) {
      return std::ranges::none_of(mechanisms, [&](ScramMechanism m) { return now.contains(m); });
    });
  }
  session.conclude(fmt::format("Deleted the {} of {}.",
                               options.mechanism.empty() ? "credentials" : options.mechanism + " credential",
                               names_phrase("user", changed)),
                   table);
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
      add_user_action(
          line, "delete",
          "delete the credentials of users, which closes their connections; their ACLs and tokens stay",
          run_user_delete, options),
      *options);
}

}  // namespace

ClientCommand user_command() {
  return {"user", "list, describe, set and delete SCRAM users", add_user_actions};
}

}  // namespace moldau::cli
