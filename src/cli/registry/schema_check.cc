#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <ostream>

#include "base/ascii.h"
#include "base/escape.h"
#include "cli/registry/schema_actions.h"
#include "cli/registry/schema_file.h"
#include "cli/registry/subjects.h"
#include "cli/schemas/registry_choice.h"
#include "cli/security/option_checks.h"
#include "formats/compatibility.h"

namespace moldau::cli {
namespace {

struct SchemaCheck {
  SchemaFile file;
  std::vector<std::string> older_files;
  std::string subject;
  std::string level;  // empty: that of the subject, or BACKWARD
  std::string registry_url;
};

struct CheckResult {
  SchemaVerdict verdict;
  std::string level;
  std::string other;  // what the file was compared with; empty: nothing
};

Result<CheckResult> check_against_files(const Session& session, const SchemaCheck& check,
                                        const registry::SchemaSource& newer) {
  CheckResult result{.level = check.level.empty() ? "BACKWARD" : check.level};
  const size_t count = result.level == "NONE" ? 0 : check.older_files.size();
  for (const std::string& path : std::span(check.older_files).first(count)) {
    TRY_ASSIGN(const registry::SchemaSource older, read_older_schema(session, check.file, path));
    const auto findings = registry::check_compatibility(newer, older, registry::direction_of(result.level));
    if (!findings) return invalid_request(fmt::format("{}: {}", path, findings.error().message));
    result.verdict.add(*findings, count > 1 ? escape_controls(path) + ": " : "");
    result.other = count == 1 ? path : fmt::format("all {} older schemas", count);
  }
  return result;
}

Result<CheckResult> check_against_subject(Session& session, const SchemaCheck& check,
                                          const registry::SchemaSource& newer) {
  TRY_ASSIGN(registry::RegistryAdmin admin, open_registry(session, check.registry_url));
  CheckResult result{.level = check.level};
  if (result.level.empty()) {
    TRY_ASSIGN(result.level, admin.level(check.subject));
  }
  TRY_ASSIGN(const std::vector<int32_t> versions, admin.versions(check.subject, false));
  if (versions.empty())
    session.warn(fmt::format("the subject {} has no version, so any valid schema fits", check.subject));
  if (result.level == "NONE") session.warn("the level is none, so any valid schema fits");
  if (registry::versions_to_compare(result.level, versions.size()) > 0)
    result.other = "the subject " + check.subject;
  TRY_ASSIGN(result.verdict, compare_with_subject(admin, check.subject, newer, result.level));
  return result;
}

Result<CheckResult> judge_schema(Session& session, const SchemaCheck& check) {
  TRY_ASSIGN(const registry::SchemaSource newer, read_new_schema(session, check.file));
  return check.subject.empty() ? check_against_files(session, check, newer)
                               : check_against_subject(session, check, newer);
}

std::string conclusion_of(const std::string& path, const CheckResult& result) {
  if (result.other.empty())
    return path + (result.verdict.errors.empty() ? " is valid" : " has an incompatible reference");
  const std::string direction = lower_case(result.level.substr(0, result.level.find('_')));
  return fmt::format("{} is {}{} compatible with {}", path, result.verdict.errors.empty() ? "" : "not ",
                     direction == "full" ? "fully" : direction, result.other);
}

Status run_schema_check(Session& session, const SchemaCheck& check) {
  if (!check.level.empty() && check.older_files.empty() && check.subject.empty())
    return invalid_request("--compatibility requires --against or --subject");
  const auto result = judge_schema(session, check);
  if (!result && result.error().code == ErrorCode::kInvalidRequest)
    return invalid_config(result.error().message);  // a bad file is no wrong use, so the exit code is 1
  if (!result) return std::unexpected(result.error());
  const SchemaVerdict& verdict = result->verdict;
  const std::string conclusion = conclusion_of(check.file.path, *result);
  if (session.format == Format::kJson) {
    print(session.out, session.format,
          Description{{{"file", check.file.path},
                       {"compatible", verdict.errors.empty()},
                       {"errors", verdict.errors},
                       {"warnings", verdict.warnings}},
                      {}});
  } else {
    for (const std::string& error : verdict.errors) session.out << "error: " << error << '\n';
    for (const std::string& warning : verdict.warnings) session.out << "warning: " << warning << '\n';
    if (verdict.errors.empty()) session.out << escape_controls(conclusion) << '\n';
  }
  return verdict.errors.empty() ? Status() : invalid_config(conclusion);
}

}  // namespace

CLI::Option* add_level_option(CLI::App& app, std::string& level, const std::string& description) {
  const auto spell = [](std::string& text) {
    const auto parsed = parse_level(text);
    if (parsed) text = *parsed;
    return parsed ? "" : parsed.error().message;
  };
  return app.add_option("--compatibility", level, description)
      ->type_name("LEVEL")
      ->transform(CLI::Validator(spell, ""));
}

void add_schema_check(CommandLine& line) {
  auto check = std::make_shared<SchemaCheck>();
  CLI::App& app = line.add(
      "check", "check that a schema file is valid, and compatible with older ones; exit code 1 if not",
      [check](Session& session) { return run_schema_check(session, *check); });
  app.add_option("--against", check->older_files,
                 "a file with an older version of the schema; may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
  app.add_option("--subject", check->subject, "a subject of the registry, which has the older versions")
      ->check(refuse_empty_value)
      ->excludes("--against");
  add_level_option(
      app, check->level,
      "backward: the new schema reads old records; forward: old schemas read new records; full: both; "
      "each also with _transitive, for all versions in a subject; default: the subject's level, or backward");
  add_schema_file_options(app, check->file);
  add_registry_option(app, check->registry_url);
}

}  // namespace moldau::cli
