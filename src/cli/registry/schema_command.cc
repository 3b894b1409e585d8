#include "cli/registry/schema_command.h"

#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>

#include "base/escape.h"
#include "cli/registry/schema_actions.h"
#include "cli/registry/schema_file.h"
#include "cli/registry/subjects.h"
#include "cli/schemas/registry_choice.h"
#include "cli/security/option_checks.h"

namespace moldau::cli {
namespace {

using registry::ListedVersion;
using registry::RegistryAdmin;

struct SchemaArguments {
  std::string registry_url;
  std::string subject;
  SchemaFile file;
  std::string level;
  int32_t version = 0;  // 0: not given
  int32_t id = 0;       // likewise
  bool with_deleted = false;
  bool permanent = false;
  bool yes = false;

  std::optional<int32_t> chosen_version() const {
    return version > 0 ? std::optional(version) : std::nullopt;
  }
};

Status list_versions_of_subject(Session& session, RegistryAdmin& admin, const SchemaArguments& given) {
  TRY_ASSIGN(const std::vector<int32_t> live, admin.versions(given.subject, false));
  TRY_ASSIGN(const std::vector<int32_t> all, admin.versions(given.subject, given.with_deleted));
  if (all.empty())
    return fail(ErrorCode::kResourceNotFound, fmt::format("there is no subject {}", given.subject));
  TRY_ASSIGN(const std::string level, admin.level(given.subject));
  Table table{"versions", {"version", "id", "type", "deleted"}, {}};
  for (const int32_t number : all) {
    TRY_ASSIGN(const ListedVersion listed, admin.version(given.subject, number));
    table.rows.push_back({number, listed.id, listed.type, !std::ranges::binary_search(live, number)});
  }
  print(session.out, session.format,
        Description{{{"subject", given.subject}, {"compatibility", level}}, {std::move(table)}});
  return {};
}

Status list_registered(Session& session, RegistryAdmin& admin, const SchemaArguments& given) {
  if (!given.subject.empty()) return list_versions_of_subject(session, admin, given);
  TRY_ASSIGN(
      const json::Value all,
      admin.call("GET", fmt::format("/schemas?latestOnly=true&deleted={}&format=none", given.with_deleted)));
  Table table{"subjects", {"subject", "version", "id", "type"}, {}};
  for (const json::Value& each : json::elements(&all)) {
    const ListedVersion listed = ListedVersion::read(each);
    table.rows.push_back({listed.subject, listed.version, listed.id, listed.type});
  }
  print(session.out, session.format, table);
  return {};
}

Result<ListedVersion> find_shown_schema(RegistryAdmin& admin, const SchemaArguments& given) {
  if (given.id == 0 && given.subject.empty()) return invalid_request("name a subject, or give --id");
  if (given.id == 0) return admin.version(given.subject, given.chosen_version());
  TRY_ASSIGN(const json::Value described, admin.call("GET", registry::SchemaAddress::of_id(given.id).path));
  ListedVersion listed = ListedVersion::read(described);
  listed.id = given.id;
  return listed;
}

// A pipe gets only the text, so that it can become a file.
Status show_registered(Session& session, RegistryAdmin& admin, const SchemaArguments& given) {
  TRY_ASSIGN(const ListedVersion shown, find_shown_schema(admin, given));
  const bool has_subject = !given.subject.empty();
  Description description{{{"subject", has_subject ? Cell(shown.subject) : Cell()},
                           {"version", has_subject ? Cell(shown.version) : Cell()},
                           {"id", shown.id},
                           {"type", shown.type}},
                          {}};
  Table references{"references", {"name", "subject", "version"}, {}};
  for (const auto& reference : shown.references)
    references.rows.push_back({reference.name, reference.subject, reference.version});
  if (!references.rows.empty() || session.format == Format::kJson)
    description.tables.push_back(std::move(references));
  if (session.format == Format::kJson) {
    description.fields.push_back({"schema", shown.text});
    print(session.out, session.format, description);
  } else if (session.terminal) {
    print(session.out, session.format, description);
    const std::string plain = absl::StrReplaceAll(shown.text, {{"\r\n", "\n"}, {"\t", "    "}});
    for (const std::string& line : std::vector<std::string>(absl::StrSplit(plain, '\n')))
      session.out << '\n' << escape_controls(line);
    session.out << '\n';
  } else {
    session.out << shown.text << (shown.text.ends_with('\n') ? "" : "\n");
  }
  return {};
}

Status register_file(Session& session, RegistryAdmin& admin, const SchemaArguments& given) {
  const auto source = read_new_schema(session, given.file);
  if (!source) return invalid_config(source.error().message);
  // First, so that a refused schema leaves neither a new level nor new versions of its references.
  TRY_ASSIGN(const std::string level, given.level.empty() ? admin.level(given.subject) : given.level);
  TRY(require_compatible(session, admin, given.subject, *source, level));
  if (!given.level.empty()) TRY(set_level(admin, given.subject, given.level));
  TRY_ASSIGN(const Registration added, register_source(admin, given.subject, *source));
  session.conclude(
      fmt::format("{} version {} of {}, with id {}.", added.is_new ? "Registered" : "It is already",
                  added.version, given.subject, added.id),
      Description{
          {{"subject", given.subject}, {"version", added.version}, {"id", added.id}, {"new", added.is_new}},
          {}});
  return {};
}

// The registry deletes permanently only what is deleted softly.
Status delete_registered(Session& session, RegistryAdmin& admin, const SchemaArguments& given) {
  TRY_ASSIGN(const std::string segment, registry::escaped_subject(given.subject));
  const std::string path =
      "/subjects/" + segment + (given.version > 0 ? fmt::format("/versions/{}", given.version) : "");
  const std::string what =
      given.version > 0 ? fmt::format("version {} of {}", given.version, given.subject) : given.subject;
  if (given.permanent && !given.yes && session.interactive &&
      !session.confirm(fmt::format(
          "Records that were written with {} may become unreadable. Delete it permanently?", what)))
    return fail(ErrorCode::kPolicyViolation, "cancelled; nothing was deleted");
  if (given.permanent) TRY(admin.find("DELETE", path));
  TRY_ASSIGN(const json::Value deleted,
             admin.call("DELETE", given.permanent ? path + "?permanent=true" : path));
  Table table{"versions", {"subject", "version"}, {}};
  for (const json::Value& number : deleted.is_array() ? json::elements(&deleted) : std::span(&deleted, 1))
    table.rows.push_back({given.subject, json::as_integer<int32_t>(&number)});
  session.conclude(given.permanent ? fmt::format("Deleted {} permanently.", what)
                                   : fmt::format("Deleted {}. Consumers can still read its records.", what),
                   table);
  return {};
}

Status resume_registrations(Session& session, RegistryAdmin& admin, const SchemaArguments& given) {
  TRY(admin.call("PUT", "/moldau/next-id", json::Object{{"nextId", given.id}}));
  session.conclude(fmt::format("The registry accepts changes, and the next new schema gets id {}.", given.id),
                   Description{{{"next_id", given.id}}, {}});
  return {};
}

void add_schema_actions(CommandLine& line) {
  const auto given = std::make_shared<SchemaArguments>();
  const auto add = [&](const char* name, const char* description, auto* run) -> CLI::App& {
    CLI::App& app = line.add(name, description, [given, run](Session& session) -> Status {
      TRY_ASSIGN(RegistryAdmin admin, open_registry(session, given->registry_url));
      return run(session, admin, *given);
    });
    add_registry_option(app, given->registry_url);
    return app;
  };
  const auto add_subject = [&](CLI::App& app, const char* description) {
    return app.add_option("SUBJECT", given->subject, description)->check(refuse_empty_value);
  };
  const CLI::Validator positive = CLI::Range(1, INT32_MAX).description("");

  CLI::App& list = add("list", "list the subjects, or the versions of one", list_registered);
  add_subject(list, "the subject whose versions to list");
  list.add_flag("--deleted", given->with_deleted, "include what is deleted, but not permanently");

  CLI::App& show = add("show", "print a schema", show_registered);
  CLI::Option* subject = add_subject(show, "the subject, such as orders-value");
  show.add_option("--version", given->version, "the subject's version; default: the latest")
      ->check(positive)
      ->needs(subject);
  show.add_option("--id", given->id, "the schema's id, in place of a subject")
      ->check(positive)
      ->excludes(subject);

  CLI::App& add_version =
      add("register", "add a schema file to a subject, with the files that it refers to", register_file);
  add_subject(add_version, "the subject, such as orders-value")->required();
  add_schema_file_options(add_version, given->file);
  add_level_option(add_version, given->level,
                   "also set the subject's level, such as full or backward_transitive");

  add_schema_check(line);

  CLI::App& remove = add("delete", "delete a subject or one of its versions", delete_registered);
  add_subject(remove, "the subject")->required();
  remove.add_option("--version", given->version, "delete only this version")->check(positive);
  remove.add_flag("--permanent", given->permanent, "also remove the schema that consumers find by its id");
  remove.add_flag("-y,--yes", given->yes, "do not ask before a permanent deletion");

  add_schema_transfers(line);

  add("resume", "let the built-in registry accept changes again after _schemas has lost records",
      resume_registrations)
      .add_option("--next-id", given->id,
                  "the id of the next new schema; it must be above all ids that records use")
      ->check(positive)
      ->required();
}

}  // namespace

ClientCommand schema_command() {
  return {"schema", "manage and check Avro, Protobuf and JSON schemas", add_schema_actions};
}

}  // namespace moldau::cli
