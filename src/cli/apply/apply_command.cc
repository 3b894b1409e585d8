#include "cli/apply/apply_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>

#include "cli/apply/spec_file.h"
#include "cli/apply/spec_reader.h"
#include "cli/apply/spec_risks.h"
#include "cli/apply/spec_schemas.h"
#include "cli/apply/spec_writer.h"
#include "cli/apply/yaml_tree.h"
#include "cli/command_line.h"
#include "cli/security/password_input.h"
#include "operations/access/unmatched.h"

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
    warn(suspicious_names(wanted));
    TRY(cluster_.learn_brokers());
    SpecSchemas schemas;
    TRY(report(schemas.plan(session_, options_.file, wanted.schemas)));
    TRY(report(apply_despite_races(wanted)));
    schemas.add_rows(changes_.table);
    if (!options_.dry_run) {
      TRY(report(schemas.write()));
      await(changes_.missing);
      await_other_brokers(changes_.missing);
    }
    show(changes_);
    return {};
  }

 private:
  // Another client, such as a second `moldau apply`, has changed a topic since this one has read it.
  static bool is_lost_race(const Error& error) {
    using enum ErrorCode;
    if (error.code == kInvalidPartitions)
      return error.message.contains("already has") || error.message.contains("currently has");
    return error.code == kTopicAlreadyExists || error.code == kUnknownTopicOrPartition ||
           error.code == kLeaderNotAvailable;
  }

  std::vector<Error> apply_despite_races(const ClusterSpec& wanted) {
    Retry for_topics(cluster_), for_users(cluster_, cluster_.short_timeout());
    while (true) {
      SpecChanges changes;
      std::vector<Error> errors = attempt(wanted, changes);
      const bool may_pass =
          !errors.empty() && (changes.has_partial_user || std::ranges::all_of(errors, is_lost_race));
      Retry& retry = changes.has_partial_user ? for_users : for_topics;
      if (!may_pass || !retry.again(ErrorCode::kUnknownTopicOrPartition, "the changes of another client"))
        return errors;
    }
  }

  // Reads the cluster, has it validate the differences, and then removes them.
  std::vector<Error> attempt(const ClusterSpec& wanted, SpecChanges& changes) {
    const auto present = read_counterpart(cluster_, wanted);
    if (!present) return {present.error()};
    changes = compare_specs(wanted, *present, options_.update_passwords);
    if (!has_written_) changes_ = changes;
    std::vector<Error> errors = changes.errors;
    read_passwords(changes.missing, errors);
    std::ranges::move(validate_spec(cluster_, changes.missing), std::back_inserter(errors));
    std::ranges::move(check_new_partitions(changes.missing, *present, std::ssize(cluster_.brokers())),
                      std::back_inserter(errors));
    if (errors.empty())
      errors = validate_spec(cluster_, brokers_with_new_defaults(changes.missing, *present));
    if (!errors.empty()) return errors;
    warn(weakened_durability(changes.missing, *present, std::ssize(cluster_.brokers())));
    if (options_.dry_run) return {};
    has_written_ = true;
    return write_spec(cluster_, changes.missing, passwords_);
  }

  Status report(const std::vector<Error>& errors, ErrorCode code = ErrorCode::kInvalidConfig) {
    constexpr size_t kMaxShown = 50;
    for (size_t i = 0; i < std::min(errors.size(), kMaxShown); ++i)
      session_.warn(options_.file + ": " + errors[i].message);
    if (errors.size() > kMaxShown)
      session_.warn(fmt::format("and {} more errors", errors.size() - kMaxShown));
    if (errors.empty()) return {};
    return fail(code, has_written_
                          ? "a part of the file may have been applied; run the command again for the rest"
                          : "nothing was changed");
  }

  // Once, although an attempt may be repeated.
  void warn(size_t line, const std::string& text) {
    if (warned_.emplace(line, text).second)
      session_.warn(fmt::format("{}: line {}: {}", options_.file, line, text));
  }
  void warn(const SpecWarnings& warnings) {
    for (const auto& [line, text] : warnings) warn(line, text);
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

  void read_passwords(const ClusterSpec& missing, std::vector<Error>& errors) {
    for (const auto& [name, user] : missing.users) {
      if (passwords_.contains(name))
        continue;  // its file may be a pipe, which an earlier attempt has emptied
      auto password = password_of(user);
      if (!password) {
        errors.push_back(
            error_at_line(user.line, fmt::format("user {}: {}", name, password.error().message)).error());
        continue;
      }
      for (const std::string& warning : password_warnings(*password))
        warn(user.line, fmt::format("user {}: {}", name, warning));
      passwords_[name] = *std::move(password);
    }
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
    if (options_.dry_run)
      session_.note_dry_run();
    else if (!changes.table.rows.empty())
      session_.conclude(fmt::format("Made {}.", count_phrase(std::ssize(changes.table.rows), "change")));
  }

  Session& session_;
  Cluster& cluster_;
  const ApplyOptions& options_;
  SpecChanges changes_;  // as they were before the first write
  bool has_written_ = false;
  Passwords passwords_;
  SpecWarnings warned_;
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
  return {"apply", "create or update topics, configurations, users, ACLs, quotas and schemas from a file",
          add_apply_options};
}

ClientCommand export_command() {
  return {"export", "print topics, configurations, users, ACLs and quotas as a file for apply",
          [](CommandLine& line) { line.only(export_spec); }};
}

}  // namespace moldau::cli
