#include "cli/apply/spec_schemas.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <filesystem>

#include "cli/apply/yaml_tree.h"

namespace moldau::cli {
namespace {

// The file's keys are the options of `moldau schema register`.
Error subject_error(const ClusterSpec::Subject& subject, const Error& error) {
  const std::string why = absl::StrReplaceAll(
      error.message, {{"--type", "type"}, {"--reference", "reference"}, {"--proto-path", "proto-path"}});
  return error_at_line(subject.line, fmt::format("subject {}: {}", subject.name, why)).error();
}

}  // namespace

std::vector<Error> SpecSchemas::plan(Session& session, const std::vector<ClusterSpec::Subject>& wanted) {
  if (wanted.empty()) return {};
  auto opened = open_registry(session, "");
  if (!opened) return {opened.error()};
  admin_ = *std::move(opened);
  std::vector<Error> errors;
  for (ClusterSpec::Subject subject : wanted) {
    const std::filesystem::path folder = std::filesystem::path(subject.line.file).parent_path();
    subject.file.path = folder / subject.file.path;
    for (std::string& directory : subject.file.import_dirs) directory = folder / directory;
    const Status planned = plan_subject(session, subject);
    if (planned) continue;
    errors.push_back(subject_error(subject, planned.error()));
    if (planned.error().code == ErrorCode::kBrokerNotAvailable)
      break;  // each further subject would wait as long
  }
  return errors;
}

Status SpecSchemas::plan_subject(Session& session, const ClusterSpec::Subject& subject) {
  TRY_ASSIGN(registry::SchemaSource source, read_new_schema(session, subject.file));
  for (const registry::SchemaText& reference : source.references)
    if (const std::string name = subject_of_reference(source.type, reference);
        references_.emplace(name, reference.text).first->second != reference.text)
      return invalid_config(fmt::format(
          "another schema of this file refers to a different {}, but both would share that subject", name));
  TRY_ASSIGN(const std::string level, admin_->level(subject.name));
  Change change{subject};
  if (!subject.level.empty() && subject.level != level) change.old_level = level;
  TRY_ASSIGN(const std::optional<Registration> present, find_registration(*admin_, subject.name, source));
  if (!present) {
    TRY(require_compatible(session, *admin_, subject.name, source,
                           subject.level.empty() ? level : subject.level));
    change.source = std::move(source);
  }
  changes_.push_back(std::move(change));
  return {};
}

void SpecSchemas::add_rows(Table& changes) const {
  for (const Change& change : changes_) {
    const std::string resource = "subject " + change.subject.name;
    if (!change.old_level.empty())
      changes.rows.push_back({"set", resource, "compatibility", change.old_level, change.subject.level});
    if (change.source) changes.rows.push_back({"create", resource, "version", {}, change.subject.file.path});
  }
}

std::vector<Error> SpecSchemas::write() {
  for (const Change& change : changes_)
    if (const Status written = write_subject(change); !written)
      return {subject_error(change.subject, written.error())};
  return {};
}

Status SpecSchemas::write_subject(const Change& change) {
  if (!change.old_level.empty()) TRY(set_level(*admin_, change.subject.name, change.subject.level));
  if (change.source) TRY(register_source(*admin_, change.subject.name, *change.source));
  return {};
}

}  // namespace moldau::cli
