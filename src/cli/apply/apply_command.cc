#include "cli/apply/apply_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>

#include "cli/apply/spec_file.h"
#include "cli/apply/spec_reader.h"
#include "cli/apply/spec_writer.h"
#include "cli/apply/yaml_tree.h"
#include "cli/command_line.h"
#include "cli/security/password_input.h"
#include "client/admin/config_keys.h"
#include "config/ignored_keys.h"

namespace moldau::cli {
namespace {

struct ApplyOptions {
  std::string file;
  bool dry_run = false, update_passwords = false;
};

class FileApplier {
 public:
  FileApplier(Session& session, const ApplyOptions& options)
      : session_(session), cluster_(session.cluster), options_(options) {}

  Status run() {
    TRY_ASSIGN(const std::string bytes,
               session_.read_file(options_.file == "-" ? "/dev/stdin" : options_.file));
    std::vector<Error> errors;
    const ClusterSpec wanted = parse_spec(bytes, errors);
    TRY(report(errors, ErrorCode::kInvalidRequest));
    warn_of_doubtful_names(wanted);
    TRY(cluster_.learn_brokers());
    const auto present = read_counterpart(cluster_, wanted);
    if (!present) return report({present.error()});
    SpecChanges changes = compare_specs(wanted, *present, options_.update_passwords);
    const Passwords passwords = read_passwords(changes.missing, changes.errors);
    std::ranges::move(validate_spec(cluster_, changes.missing), std::back_inserter(changes.errors));
    TRY(report(changes.errors));
    if (!options_.dry_run) {
      TRY(report(write_spec(cluster_, changes.missing, passwords), ErrorCode::kInvalidConfig,
                 "a part of the file may have been applied; run the command again for the rest"));
      await(changes.missing);
      await_other_brokers(changes.missing);
    }
    show(changes);
    return {};
  }

 private:
  Status report(const std::vector<Error>& errors, ErrorCode code = ErrorCode::kInvalidConfig,
                const char* outcome = "nothing was changed") {
    constexpr size_t kMaxShown = 50;
    for (size_t i = 0; i < std::min(errors.size(), kMaxShown); ++i)
      session_.warn(options_.file + ": " + errors[i].message);
    if (errors.size() > kMaxShown)
      session_.warn(fmt::format("and {} more errors", errors.size() - kMaxShown));
    return errors.empty() ? Status() : fail(code, outcome);
  }

  void warn(size_t line, std::string_view text) {
    session_.warn(fmt::format("{}: line {}: {}", options_.file, line, text));
  }

  void warn_of_doubtful_names(const ClusterSpec& wanted) {
    for (const auto& [name, resource] : wanted.resources)
      for (const auto& [key, setting] : resource.config) {
        if (const auto warning = unknown_key_warning(name.first, key)) warn(setting.line, *warning);
        if (name.first != ConfigKind::kBroker || name.second.empty()) continue;
        if (const auto warning = config::one_broker_warning(name.second, key, setting.value.value_or("")))
          warn(setting.line, *warning);
      }
    std::set<std::string_view> principals;
    for (const auto& [acl, line] : wanted.acls)
      if (principals.insert(acl.principal).second && acl.principal.rfind("User:") != 0)
        warn(line, acl.principal +
                       " is one principal, which probably matches nobody. Write User:a or [User:a, User:b]");
    for (const auto& [name, user] : wanted.users)
      if (name.starts_with("User:"))
        warn(user.line, "User: becomes part of the user's name. Only ACLs take that prefix");
  }

  Result<std::string> password_of(const ClusterSpec::User& user) {
    if (!user.password_file.empty())
      return read_new_password(session_,
                               std::filesystem::path(options_.file).parent_path() / user.password_file);
    const char* value = std::getenv(user.password_variable.c_str());
    // Not its name: that may be the password itself, by mistake.
    if (!value || *value == 0)
      return invalid_request("the variable that password-env names is empty or not set");
    return value;
  }

  Passwords read_passwords(const ClusterSpec& missing, std::vector<Error>& errors) {
    Passwords passwords;
    for (const auto& [name, user] : missing.users) {
      if (auto password = password_of(user))
        passwords[name] = *std::move(password);
      else
        errors.push_back(
            error_at_line(user.line, fmt::format("user {}: {}", name, password.error().message)).error());
    }
    return passwords;
  }

  // Lets the next command find the changes. They are committed, so it gives up silently.
  void await(const ClusterSpec& written) {
    for (Retry retry(cluster_, cluster_.short_timeout());;) {
      const auto present = read_counterpart(cluster_, written);
      if (!present) return;
      const SpecChanges left = compare_specs(written, *present, false);
      if ((left.table.rows.empty() && left.errors.empty()) ||
          !retry.again(ErrorCode::kUnknownTopicOrPartition, "the broker to apply the changes"))
        return;
    }
  }

  // A client may ask any broker first. Brokers learn of topics in the order of their creation.
  void await_other_brokers(const ClusterSpec& written) {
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

  void show(const SpecChanges& changes) {
    if (changes.table.rows.empty() && session_.format != Format::kJson)
      session_.out << "nothing has to change\n";
    else
      print(session_.out, session_.format, changes.table);
    for (const auto& [name, topic] : changes.missing.resources)
      if (topic.replication_factor > std::ssize(cluster_.brokers()))
        warn(topic.line, resource_text(name) +
                             " gets placeholder replicas, which hold no data until more brokers are active");
    if (changes.kept_passwords > 0)
      session_.warn(
          fmt::format("{} existing password(s) cannot be compared and stay; --update-passwords sets them",
                      changes.kept_passwords));
    if (options_.dry_run) session_.note_dry_run();
  }

  Session& session_;
  Cluster& cluster_;
  const ApplyOptions& options_;
};

void add_apply_options(CommandLine& line) {
  auto options = std::make_shared<ApplyOptions>();
  CLI::App& app = line.only([options](Session& session) { return FileApplier(session, *options).run(); });
  app.add_option("FILE", options->file, "a YAML file, as `moldau export` prints it; - is standard input")
      ->required();
  app.add_flag("--dry-run", options->dry_run, "check the file, show the differences and change nothing");
  app.add_flag("--update-passwords", options->update_passwords, "also set the passwords that exist already");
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
  return {"apply", "create or update topics, configurations, users, ACLs and quotas from a file",
          add_apply_options};
}

ClientCommand export_command() {
  return {"export", "print topics, configurations, users, ACLs and quotas as a file for apply",
          [](CommandLine& line) { line.only(export_spec); }};
}

}  // namespace moldau::cli
