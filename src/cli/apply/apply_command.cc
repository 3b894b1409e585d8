#include "cli/apply/apply_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>

#include "cli/apply/spec_file.h"
#include "cli/apply/spec_paths.h"
#include "cli/apply/spec_reader.h"
#include "cli/apply/spec_risks.h"
#include "cli/apply/spec_schemas.h"
#include "cli/apply/spec_surplus.h"
#include "cli/apply/spec_writer.h"
#include "cli/apply/test_run_spec.h"
#include "cli/apply/yaml_tree.h"
#include "cli/command_line.h"
#include "cli/security/option_checks.h"
#include "cli/security/password_input.h"
#include "operations/access/unmatched.h"
#include "operations/admin/assignments.h"
#include "operations/admin/config_risks.h"

namespace moldau::cli {
namespace {

struct ApplyOptions {
  std::vector<std::string> paths, scope;
  bool dry_run = false, check = false, prune = false, yes = false, update_passwords = false;
  std::string run_folder;  // of the `moldau run` that calls this command; else empty

  bool writes() const { return !dry_run && !check; }
};

class FileApplier {
 public:
  FileApplier(Session& session, const ApplyOptions& options)
      : session_(session), cluster_(session.cluster), options_(options) {}

  Status run() {
    TRY_ASSIGN(ClusterSpec wanted, read_files());
    warn(suspicious_names(wanted));
    TRY(cluster_.learn_brokers());
    if (!options_.run_folder.empty()) {
      const auto read = [this](const ClusterSpec::User& user) { return password_of(user); };
      TRY_ASSIGN(const SpecWarnings left_out,
                 fit_to_test_run(options_.run_folder, cluster_, read, wanted, passwords_));
      warn(left_out);
    }
    TRY(report(schemas_.plan(session_, wanted.schemas)));
    TRY(report(despite_races([&] { return plan(wanted); })));
    Table table = changes_.table;
    schemas_.add_rows(table);
    add_removals(surplus_, table);
    const SpecChanges planned = changes_;
    if (!options_.check) TRY(confirm_losses(table));
    if (options_.writes()) {
      TRY(write(wanted));
      await(planned.missing);
      await_other_brokers(planned.missing);
    }
    return conclude(table, planned);
  }

 private:
  Result<ClusterSpec> read_files() {
    TRY_ASSIGN(files_, list_spec_files(options_.paths));
    ClusterSpec wanted;
    std::vector<Error> errors;
    for (const std::string& file : files_) {
      TRY_ASSIGN(const std::string bytes, session_.read_file(file == "-" ? "/dev/stdin" : file));
      add_spec_file(bytes, file, wanted, errors);
    }
    TRY(report(errors, ErrorCode::kInvalidRequest));
    if (options_.prune && scope_text(wanted, {}).empty())
      return invalid_request(
          "--prune removes only from the sections users, acls and quotas, and the files have none of them");
    return wanted;
  }

  // Another client, such as a second `moldau apply`, has changed a topic since this one has read it.
  static bool is_lost_race(const Error& error) {
    using enum ErrorCode;
    if (error.code == kInvalidPartitions)
      return error.message.contains("already has") || error.message.contains("currently has");
    return error.code == kTopicAlreadyExists || error.code == kUnknownTopicOrPartition ||
           error.code == kLeaderNotAvailable;
  }

  std::vector<Error> despite_races(const std::function<std::vector<Error>()>& attempt) {
    for (Retry retry(cluster_);;) {
      std::vector<Error> errors = attempt();
      if (errors.empty() || !std::ranges::all_of(errors, is_lost_race) ||
          !retry.again(ErrorCode::kUnknownTopicOrPartition, "the changes of another client"))
        return errors;
    }
  }

  Result<ClusterSpec> read_cluster(const ClusterSpec& wanted) {
    TRY_ASSIGN(ClusterSpec present, read_counterpart(cluster_, wanted, options_.prune));
    Passwords of_present;
    for (const auto& [name, password] : passwords_)
      if (wanted.users.contains(name) && present.users.contains(name)) of_present[name] = password;
    TRY_ASSIGN(const auto equal, compare_passwords(cluster_, of_present));
    for (const auto& [name, is_equal] : equal)
      if (!is_equal || !options_.update_passwords) present.users[name].has_wanted_password = is_equal;
    return present;
  }

  // Reads the cluster, and has it validate the differences.
  std::vector<Error> plan(const ClusterSpec& wanted) {
    std::vector<Error> errors = read_passwords(wanted);
    const auto present = read_cluster(wanted);
    if (!present) return {present.error()};
    changes_ = compare_specs(wanted, *present, !options_.check);
    const ClusterSpec& missing = changes_.missing;
    const int64_t brokers = std::ssize(cluster_.brokers());
    std::ranges::copy(changes_.errors, std::back_inserter(errors));
    if (const Status pruned = has_written_ ? Status() : plan_pruning(wanted, *present); !pruned)
      errors.push_back(pruned.error());
    if (options_.check) return errors;  // it needs no permission to change anything
    std::ranges::move(check_vital_passwords(*present), std::back_inserter(errors));
    std::ranges::move(validate_spec(cluster_, missing), std::back_inserter(errors));
    std::ranges::move(check_new_partitions(missing, *present, brokers), std::back_inserter(errors));
    if (errors.empty()) errors = validate_spec(cluster_, brokers_with_new_defaults(missing, *present));
    if (errors.empty()) warn(weakened_durability(missing, *present, brokers));
    return errors;
  }

  Status plan_pruning(const ClusterSpec& wanted, ClusterSpec present) {
    if (!options_.prune) return {};
    const auto logins = read_vital_logins(cluster_);
    if (!logins)
      return fail(logins.error().code,
                  "--prune must know the users of the nodes and of this command: " + logins.error().message);
    // The ACLs say which users may be nodes.
    if (!wanted.sections.contains("acls") && wanted.sections.contains("users")) {
      const auto acls = find_acls(cluster_, {AclFilter()});
      if (!acls && acls.error().code != ErrorCode::kSecurityDisabled) return std::unexpected(acls.error());
      for (const StandardAcl& acl : acls.value_or(AclSet())) present.acls[acl] = {};
    }
    Surplus found = find_surplus(wanted, present, options_.scope, *logins);
    warn({}, "--prune covers " + scope_text(wanted, options_.scope));
    for (const std::string& sentence : found.kept) warn({}, sentence);
    surplus_ = std::move(found.spec);
    return {};
  }

  // Only Moldau can compare passwords, and only it closes the connections of a former one.
  std::vector<Error> check_vital_passwords(const ClusterSpec& present) {
    std::vector<Error> errors;
    std::optional<VitalLogins> logins;
    for (const auto& [name, user] : changes_.missing.users) {
      if (!present.users.contains(name) || present.users.at(name).has_wanted_password != false) continue;
      if (!logins) logins = read_vital_logins(cluster_).value_or(VitalLogins());
      const bool is_node = logins->nodes.contains("User:" + name);
      if (is_node || logins->caller == "User:" + name)
        errors.push_back(
            error_at_line(user.line, fmt::format("user {} has another password, and {} with it. Correct the "
                                                 "file, or first change the password as "
                                                 "docs/deploy/users.md describes",
                                                 name, is_node ? "the nodes log in" : "this command logs in"))
                .error());
    }
    return errors;
  }

  Status confirm_losses(const Table& table) {
    std::vector<ResourceChanges> wanted;
    for (const auto& [name, resource] : changes_.missing.resources)
      if (!resource.is_new) wanted.push_back(config_changes(name, resource));
    TRY_ASSIGN(std::vector<std::string> losses, losses_of_records(cluster_, wanted, session_.wall_ms()));
    const bool agrees = options_.yes || !options_.writes();
    if (!agrees && !(surplus_.users.empty() && surplus_.acls.empty() && surplus_.quotas.empty()))
      losses.emplace_back("--prune removes the users, ACLs and quotas that the table lists");
    is_shown_ = !agrees && !losses.empty();
    if (is_shown_) print(session_.out, session_.format, table);
    return session_.allow(losses, agrees);
  }

  Status write(const ClusterSpec& wanted) {
    TRY(report(despite_races([&] {
      // After a lost race, the differences are others.
      std::vector<Error> errors = has_written_ ? plan(wanted) : std::vector<Error>();
      has_written_ = true;
      return errors.empty() ? write_spec(cluster_, changes_.missing, passwords_) : errors;
    })));
    TRY(report(schemas_.write()));
    const Status removed = remove_surplus(cluster_, surplus_);
    return removed ? Status() : report({removed.error()});
  }

  Status report(const std::vector<Error>& errors, ErrorCode code = ErrorCode::kInvalidConfig) {
    constexpr size_t kMaxShown = 50;
    for (size_t i = 0; i < std::min(errors.size(), kMaxShown); ++i) session_.warn(errors[i].message);
    if (errors.size() > kMaxShown)
      session_.warn(fmt::format("and {} more errors", errors.size() - kMaxShown));
    if (errors.empty()) return {};
    return fail(code, has_written_
                          ? "a part of the file may have been applied; run the command again for the rest"
                          : "nothing was changed");
  }

  // Once, although an attempt may be repeated.
  void warn(const SourceLine& line, const std::string& text) {
    if (warned_.emplace(line, text).second) session_.warn(error_at_line(line, text).error().message);
  }
  void warn(const SpecWarnings& warnings) {
    for (const auto& [line, text] : warnings) warn(line, text);
  }

  Result<std::string> password_of(const ClusterSpec::User& user) {
    if (!user.password_file.empty()) return read_new_password(session_, password_path(user));
    const char* value = std::getenv(user.password_variable.c_str());
    // Not its name: that may be the password itself, by mistake.
    if (!value || *value == 0)
      return invalid_request("the variable that password-env names is empty or not set");
    return value;
  }

  // A check may run where the secrets are not.
  std::vector<Error> read_passwords(const ClusterSpec& wanted) {
    std::vector<Error> errors;
    for (const auto& [name, user] : wanted.users) {
      if (!user.names_password() || passwords_.contains(name))
        continue;  // its file may be a pipe, which an earlier attempt has emptied
      auto password = password_of(user);
      if (!password) {
        if (!options_.check)
          errors.push_back(
              error_at_line(user.line, fmt::format("user {}: {}", name, password.error().message)).error());
        continue;
      }
      for (const std::string& warning : password_warnings(*password))
        warn(user.line, fmt::format("user {}: {}", name, warning));
      passwords_[name] = *std::move(password);
    }
    return errors;
  }

  // Lets the next command find the changes. They are committed, so it gives up silently.
  void await(const ClusterSpec& written) {
    for (Retry retry(cluster_, cluster_.short_timeout());;) {
      const auto present = read_cluster(written);
      if (!present) return;
      const SpecChanges left = compare_specs(written, *present, false);
      if ((left.table.rows.empty() && left.errors.empty()) ||
          !retry.again(ErrorCode::kUnknownTopicOrPartition, "the broker to apply the changes"))
        return;
    }
  }

  // A client may ask any broker first. Brokers learn of topics in the order of their creation.
  void await_other_brokers(const ClusterSpec& written) {
    // A test logs in at once, and users and ACLs are written last.
    if (!options_.run_folder.empty())
      for (const auto& entry : cluster_.brokers()) await_current_metadata(cluster_, entry.first);
    protocol::MetadataRequest request{.allow_auto_topic_creation = false};
    for (const auto& [name, topic] : written.resources)
      if (topic.is_new) request.topics.emplace().emplace_back().name = name.second;
    if (!request.topics || request.topics->empty()) return;
    Retry retry(cluster_, cluster_.short_timeout());
    for (const auto& entry : cluster_.brokers()) {
      const auto lacks_topic = [&] {
        const auto reply = cluster_.ask_broker(entry.first, request, cluster_.short_timeout());
        return reply && !reply->message.topics.empty() &&
               ErrorCode{reply->message.topics.front().error_code} == ErrorCode::kUnknownTopicOrPartition;
      };
      while (lacks_topic() &&
             retry.again(ErrorCode::kUnknownTopicOrPartition, "all brokers to learn of the topics"))
        continue;
    }
  }

  Status conclude(const Table& table, const SpecChanges& planned) {
    if (table.rows.empty() && session_.format != Format::kJson)
      session_.out << "nothing has to change\n";
    else if (!is_shown_)
      print(session_.out, session_.format, table);
    for (const auto& [name, topic] : planned.missing.resources)
      if (topic.replication_factor > std::ssize(cluster_.brokers()))
        warn(topic.line, resource_text(name) +
                             " gets placeholder replicas, which hold no data until more brokers are active");
    if (planned.uncompared_passwords > 0)
      session_.warn(count_phrase(planned.uncompared_passwords, "password") + " could not be compared");
    const std::string changes = count_phrase(std::ssize(table.rows), "change");
    if (options_.check && !table.rows.empty())
      return invalid_config("the cluster differs from the files: it needs " + changes);
    if (options_.dry_run) session_.note_dry_run();
    if (options_.writes() && !table.rows.empty()) session_.conclude(fmt::format("Made {}.", changes));
    return {};
  }

  Session& session_;
  Cluster& cluster_;
  const ApplyOptions& options_;
  std::vector<std::string> files_;  // the lines of the specs point into them
  SpecSchemas schemas_;
  SpecChanges changes_;
  ClusterSpec surplus_;  // as it was confirmed
  bool has_written_ = false, is_shown_ = false;
  Passwords passwords_;
  SpecWarnings warned_;
};

void add_apply_options(CommandLine& line) {
  auto options = std::make_shared<ApplyOptions>();
  CLI::App& app = line.only([options](Session& session) { return FileApplier(session, *options).run(); });
  app.add_option(
         "FILE", options->paths,
         "YAML files as `moldau export` prints them, or directories of such files; - is standard input")
      ->required();
  app.add_flag("--dry-run", options->dry_run, "check the files, show the differences and change nothing");
  app.add_flag("--check", options->check,
               "show the differences and change nothing; exit code 1 if there are any");
  CLI::Option* prune = app.add_flag("--prune", options->prune,
                                    "also remove the users, ACLs and quotas that the files' sections lack");
  app.add_option("--scope", options->scope,
                 "prune only for this user, or for a prefix as in 'shop-*'; may be repeated")
      ->check(refuse_empty_value)
      ->allow_extra_args(false)
      ->needs(prune);
  app.add_flag("-y,--yes", options->yes,
               "do not ask before removing anything, or before a change that deletes records");
  app.add_flag("--update-passwords", options->update_passwords,
               "set the passwords also where they are the same, which makes their clients connect again");
  app.add_option(kTestRunOption, options->run_folder)->group("");
}

Status export_spec(Session& session) {
  std::vector<std::string> warnings;
  TRY_ASSIGN(const ClusterSpec spec, read_whole_spec(session.cluster, warnings));
  TRY_ASSIGN(const std::string text, format_spec(spec, session.format, warnings));
  session.out << text;
  for (const std::string& warning : warnings) session.warn(warning);
  return {};
}

}  // namespace

ClientCommand apply_command() {
  return {"apply", "create or update topics, configurations, users, ACLs, quotas and schemas from files",
          add_apply_options};
}

ClientCommand export_command() {
  return {"export", "print topics, configurations, users, ACLs and quotas as a file for apply",
          [](CommandLine& line) { line.only(export_spec); }};
}

}  // namespace moldau::cli
