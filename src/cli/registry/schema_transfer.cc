// `moldau schema export` and `import`. The file has one JSON object on each line, with the members of Confluent's API: first the
// highest id, then each version after those that it refers to, then the settings.
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <ostream>
#include <set>

#include "base/text_decoder.h"
#include "cli/registry/schema_actions.h"
#include "cli/registry/subjects.h"
#include "cli/schemas/registry_choice.h"
#include "formats/codec/json_text.h"

namespace moldau::cli {
namespace {

using registry::RegistryAdmin;
using VersionName = std::pair<std::string, int32_t>;

class SchemaExport {
 public:
  explicit SchemaExport(RegistryAdmin& admin) : admin_(admin) {}

  Result<std::string> run() {
    TRY_ASSIGN(json::Value page, admin_.find("GET", "/moldau/export"));
    TRY(page.is_object() ? read_pages(std::move(page)) : read_each_subject());
    TRY(read_config("", "/config"));
    std::string text = json::serialize(json::Object{{"highestId", highest_id_}}) + '\n';
    while (!versions_.empty()) write_with_references(VersionName(versions_.begin()->first), text);
    return text + configs_;
  }

 private:
  void add_version(const VersionName& name, const json::Value& described, bool is_deleted) {
    json::Object line{{"subject", name.first}, {"version", name.second}};
    for (const std::string_view key :
         {"id", "guid", "schemaType", "references", "metadata", "ruleSet", "schema"})
      if (const json::Value* member = json::find(&described, key); member && !member->is_null())
        line[key] = *member;
    if (is_deleted) line["deleted"] = true;
    raise_highest_id(line.if_contains("id"));
    versions_[name] = std::move(line);
  }

  void raise_highest_id(const json::Value* id) {
    highest_id_ = std::max(highest_id_, json::as_integer<int32_t>(id).value_or(0));
  }

  // Only the built-in registry has this route.
  Status read_pages(json::Value page) {
    while (const json::Value* listed = json::find(&page, "versions")) {
      VersionName last;
      for (const json::Value& described : json::elements(listed)) {
        last = {std::string(json::as_string(json::find(&described, "subject")).value_or("")),
                json::as_integer<int32_t>(json::find(&described, "version")).value_or(0)};
        add_version(last, described, registry::is_true(json::find(&described, "deleted")));
      }
      TRY_ASSIGN(page, admin_.call("GET", fmt::format("/moldau/export?subject={}&version={}",
                                                      http::form_encode(last.first), last.second)));
    }
    for (const json::Value& line : json::elements(json::find(&page, "configs")))
      configs_ += json::serialize(line) + '\n';
    raise_highest_id(json::find(&page, "highestId"));
    return {};
  }

  Status read_each_subject() {
    TRY_ASSIGN(const json::Value subjects, admin_.call("GET", "/subjects?deleted=true&complete=true"));
    for (const json::Value& subject : json::elements(&subjects))
      TRY(read_subject(std::string(json::as_string(&subject).value_or(""))));
    return read_highest_id();
  }

  Status read_subject(const std::string& subject) {
    TRY_ASSIGN(const std::string segment, registry::escaped_subject(subject));
    TRY_ASSIGN(const std::vector<int32_t> live, admin_.versions(subject, false));
    TRY_ASSIGN(const std::vector<int32_t> all, admin_.versions(subject, true));
    for (const int32_t number : all) {
      TRY_ASSIGN(const json::Value described,
                 admin_.call("GET", fmt::format("/subjects/{}/versions/{}?deleted=true&format=stored",
                                                segment, number)));
      add_version({subject, number}, described, !std::ranges::binary_search(live, number));
    }
    return read_config(subject, "/config/" + segment);
  }

  Status read_config(const std::string& subject, const std::string& path) {
    TRY_ASSIGN(json::Value config, admin_.find("GET", path));
    if (!config.is_object()) return {};
    json::Object line{{"config", std::move(config)}};
    if (!subject.empty()) line["subject"] = subject;
    configs_ += json::serialize(line) + '\n';
    return {};
  }

  // It is above the ids of the versions if the last schema was deleted permanently.
  Status read_highest_id() {
    if (highest_id_ == 0) return {};
    TRY_ASSIGN(const json::Value last,
               admin_.find("GET", fmt::format("/schemas/ids/{}?fetchMaxId=true", highest_id_)));
    raise_highest_id(json::find(&last, "maxId"));
    return {};
  }

  // Without recursion, since a chain of references can be as long as the registry is large.
  void write_with_references(const VersionName& first, std::string& text) {
    std::vector<std::pair<json::Value, size_t>> stack;  // with the index of the next reference
    stack.emplace_back(std::move(versions_.extract(first).mapped()), 0);
    while (!stack.empty()) {
      auto& [line, next] = stack.back();
      const auto references = json::elements(json::find(&line, "references"));
      if (next == references.size()) {
        text += json::serialize(line) + '\n';
        stack.pop_back();
        continue;
      }
      const auto reference = registry::ListedVersion::read(references[next++]);
      if (auto unwritten = versions_.extract({reference.subject, reference.version}))
        stack.emplace_back(std::move(unwritten.mapped()), 0);
    }
  }

  RegistryAdmin& admin_;
  std::map<VersionName, json::Value> versions_;  // those that are not written yet
  std::string configs_;
  int32_t highest_id_ = 0;
};

struct ExportLine {
  size_t number = 0;
  json::Value value;
  std::string segment;  // its subject, escaped; empty: it has none
};

struct ExportFile {
  int32_t highest_id = 0;
  std::vector<ExportLine> versions, configs;
};

Status add_export_line(size_t number, std::string_view text, ExportFile& file) {
  ExportLine line{.number = number};
  TRY_ASSIGN(line.value, json::parse(text, registry::kMaxSchemaDepth));
  const auto member = [&](std::string_view name) { return json::find(&line.value, name); };
  if (const auto subject = json::as_string(member("subject"))) {
    TRY_ASSIGN(line.segment, registry::escaped_subject(*subject));
  }
  if (const auto highest = json::as_integer<int32_t>(member("highestId")))
    file.highest_id = *highest;
  else if (member("config") && member("config")->is_object())
    file.configs.push_back(std::move(line));
  else if (!line.segment.empty() && json::as_integer<int32_t>(member("id")) > 0 &&
           json::as_integer<int32_t>(member("version")) > 0 && json::as_string(member("schema")))
    file.versions.push_back(std::move(line));
  else
    return invalid_request("it is not a line of `moldau schema export`");
  return {};
}

Result<ExportFile> read_export_file(const Session& session, const std::string& path) {
  TRY_ASSIGN(const std::string bytes, session.read_file(path == "-" ? "/dev/stdin" : path));
  auto text = decode_text(bytes);
  if (!text) return invalid_config(fmt::format("{}: {}", path, text.error().message));
  if (!text->contains('\n')) std::ranges::replace(*text, '\r', '\n');
  ExportFile file;
  size_t number = 0;
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(*text, '\n'))) {
    ++number;
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    if (const Status added = add_export_line(number, line, file); !added)
      return invalid_config(
          fmt::format("{}: line {}: {}; nothing was imported", path, number, added.error().message));
  }
  if (file.versions.empty() && file.configs.empty())
    return invalid_config(path + " has no schemas and no settings");
  return file;
}

class SchemaImport {
 public:
  SchemaImport(Session& session, RegistryAdmin& admin, std::string path)
      : session_(session), admin_(admin), path_(std::move(path)) {}

  // In the mode IMPORT, the registry gives out no id that the file may still need.
  Status run(const ExportFile& file) {
    TRY_ASSIGN(const json::Value before, admin_.call("GET", "/mode"));
    TRY(admin_.call("PUT", "/mode?force=true", json::Object{{"mode", "IMPORT"}}));
    if (const Status imported = import_lines(file); !imported)
      return fail(imported.error().code,
                  imported.error().message +
                      "; the registry stays in the mode IMPORT until you run the command again");
    const std::string_view mode = json::as_string(json::find(&before, "mode")).value_or("IMPORT");
    TRY(admin_.call("PUT", "/mode", json::Object{{"mode", mode == "IMPORT" ? "READWRITE" : mode}}));
    session_.conclude(fmt::format("Imported {}, with their ids.", count_phrase(imported_, "version")),
                      Description{{{"versions", imported_}, {"refused", refused_}}, {}});
    return {};
  }

 private:
  Status import_versions(const ExportFile& file) {
    std::vector<const ExportLine*> deleted;
    std::set<VersionName> refused;
    for (const ExportLine& line : file.versions) {
      const auto listed = registry::ListedVersion::read(line.value);
      json::Value body = line.value;
      body.get_object().erase("deleted");
      body.get_object().erase("subject");
      // The registry may have another schema under the name of a refused version.
      const bool lacks_reference = std::ranges::any_of(listed.references, [&](const auto& each) {
        return refused.contains({each.subject, each.version});
      });
      TRY_ASSIGN(const bool is_accepted,
                 accept(line, lacks_reference
                                  ? invalid_config("it refers to a version that was refused")
                                  : admin_.call("POST", "/subjects/" + line.segment + "/versions", body)));
      if (is_accepted)
        ++imported_;
      else
        refused.emplace(listed.subject, listed.version);
      if (is_accepted && registry::is_true(json::find(&line.value, "deleted"))) deleted.push_back(&line);
    }
    // A version can be deleted only after those that refer to it.
    for (size_t i = deleted.size(); i-- > 0;) {
      const int32_t version = registry::ListedVersion::read(deleted[i]->value).version;
      TRY(accept(*deleted[i], admin_.find("DELETE", fmt::format("/subjects/{}/versions/{}",
                                                                deleted[i]->segment, version))));
    }
    return {};
  }

  Status import_lines(const ExportFile& file) {
    TRY(reserve_ids(file));
    TRY(import_versions(file));
    for (const ExportLine& line : file.configs) {
      json::Object config = json::find(&line.value, "config")->get_object();
      if (config.contains("compatibilityLevel"))
        config.insert_or_assign("compatibility", json::Value(config["compatibilityLevel"]));
      config.erase("compatibilityLevel");
      TRY(accept(line,
                 admin_.call("PUT", line.segment.empty() ? "/config" : "/config/" + line.segment, config)));
    }
    return {};
  }

  // First, because a subject with a mode of its own can still get new ids.
  Status reserve_ids(const ExportFile& file) {
    if (file.highest_id == INT32_MAX) return {};
    const auto raised = admin_.call("PUT", "/moldau/next-id", json::Object{{"nextId", file.highest_id + 1}});
    // The built-in registry refuses an id that is not above its own, and other registries lack the route.
    if (raised || raised.error().code != ErrorCode::kBrokerNotAvailable) return {};
    return std::unexpected(raised.error());
  }

  // A refused line is reported, and the others go on. An outage ends the import.
  Result<bool> accept(const ExportLine& line, const Result<json::Value>& response) {
    if (response) return true;
    if (response.error().code == ErrorCode::kBrokerNotAvailable) return std::unexpected(response.error());
    ++refused_;
    session_.failed({response.error().code,
                     fmt::format("{}: line {}: {}", path_, line.number, response.error().message)});
    return false;
  }

  Session& session_;
  RegistryAdmin& admin_;
  const std::string path_;
  int64_t imported_ = 0, refused_ = 0;
};

}  // namespace

void add_schema_transfers(CommandLine& line) {
  struct TransferArguments {
    std::string registry_url, path;
  };
  const auto given = std::make_shared<TransferArguments>();
  CLI::App& from = line.add("export", "print all schemas with their ids and settings, as a file for import",
                            [given](Session& session) -> Status {
                              TRY_ASSIGN(RegistryAdmin admin, open_registry(session, given->registry_url));
                              TRY_ASSIGN(const std::string text, SchemaExport(admin).run());
                              session.out << text;
                              return {};
                            });
  add_registry_option(from, given->registry_url);
  CLI::App& to =
      line.add("import", "register the schemas of an exported file, with the same ids and versions",
               [given](Session& session) -> Status {
                 TRY_ASSIGN(const ExportFile file, read_export_file(session, given->path));
                 TRY_ASSIGN(RegistryAdmin admin, open_registry(session, given->registry_url));
                 return SchemaImport(session, admin, given->path).run(file);
               });
  to.add_option("FILE", given->path, "the output of `moldau schema export`; - is standard input")->required();
  add_registry_option(to, given->registry_url);
}

}  // namespace moldau::cli
