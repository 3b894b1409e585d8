#include "cli/registry/subjects.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/ascii.h"
#include "base/quote.h"
#include "cli/schemas/registry_choice.h"
#include "formats/codec/json_text.h"
#include "formats/compatibility.h"
#include "formats/protobuf/proto_files.h"

namespace moldau::cli {
namespace {

using registry::SchemaText;
using registry::SchemaType;

Status add_comparisons(registry::RegistryAdmin& admin, const std::string& subject,
                       const registry::SchemaSource& source, const std::string& level,
                       const std::string& label, SchemaVerdict& verdict) {
  TRY_ASSIGN(const std::vector<int32_t> versions, admin.versions(subject, false));
  const size_t count = registry::versions_to_compare(level, versions.size());
  if (count == 0) return {};
  TRY_ASSIGN(const std::optional<Registration> present, find_registration(admin, subject, source));
  for (size_t i = 0; i < count && !present; ++i) {
    const int32_t version = versions[versions.size() - 1 - i];
    const std::string prefix = fmt::format("version {}{}: ", version, label);
    TRY_ASSIGN(const registry::SchemaSource older, admin.source(subject, version));
    const auto findings = registry::check_compatibility(source, older, registry::direction_of(level));
    if (!findings) return invalid_config(prefix + findings.error().message);
    verdict.add(*findings, prefix);
  }
  return {};
}

// Visits a schema's references depth first, each once.
class SourceRegistrar {
 public:
  SourceRegistrar(registry::RegistryAdmin& admin, const registry::SchemaSource& source, bool registers)
      : admin_(admin), source_(source), registers_(registers) {}

  Result<std::optional<Registration>> visit(const std::string& subject, const SchemaText& file) {
    json::Array references;
    for (const SchemaText& other : source_.references) {
      const std::string name = subject_of_reference(source_.type, other);
      if (&other == &file || !uses(file, name)) continue;
      const auto [known, is_first] = versions_.try_emplace(name, 0);
      if (is_first) {
        TRY_ASSIGN(const std::optional<Registration> found, visit(name, other));
        if (!found) return std::nullopt;
        known->second = found->version;
      }
      // Version 0 is still being visited: two files mention each other.
      if (known->second > 0)
        references.push_back(json::Object{{"name", source_.type == SchemaType::kJson ? other.name : name},
                                          {"subject", name},
                                          {"version", known->second}});
    }
    return find_or_add(subject, json::Object{{"schemaType", type_name(source_.type)},
                                             {"schema", file.text},
                                             {"references", std::move(references)}});
  }

 private:
  // For Avro and JSON Schema, a mention counts, since a needless reference does no harm.
  bool uses(const SchemaText& file, const std::string& name) const {
    if (source_.type == SchemaType::kProtobuf)
      return std::ranges::count(registry::proto_imports(file).value_or(std::vector<std::string>()), name) > 0;
    if (source_.type == SchemaType::kJson) return file.text.contains(name.substr(name.rfind('/') + 1));
    return file.text.contains('"' + name + '"') ||
           file.text.contains('"' + name.substr(name.rfind('.') + 1) + '"');
  }

  Result<std::optional<Registration>> find_or_add(const std::string& subject, const json::Value& body) {
    TRY_ASSIGN(const std::string segment, registry::escaped_subject(subject));
    const std::string path = "/subjects/" + segment;
    TRY_ASSIGN(json::Value found, admin_.find("POST", path, body));
    const bool is_new = found.is_null();
    if (is_new && !registers_) return std::nullopt;
    if (is_new) {
      TRY(admin_.call("POST", path + "/versions", body));
      TRY_ASSIGN(found, admin_.call("POST", path, body));  // other registries respond only with the id
    }
    const auto listed = registry::ListedVersion::read(found);
    return Registration{listed.version, listed.id, is_new};
  }

  registry::RegistryAdmin& admin_;
  const registry::SchemaSource& source_;
  const bool registers_;
  std::map<std::string, int32_t> versions_;  // by the name of the reference
};

}  // namespace

Result<registry::RegistryAdmin> open_registry(Session& session, const std::string& url) {
  auto chosen = choose_registry(session.schemas, session.cluster, url);
  if (!chosen) return invalid_request(chosen.error().message);
  return registry::RegistryAdmin::open(std::move(chosen->settings), chosen->connect,
                                       session.cluster.timeout());
}

Result<std::string> parse_level(std::string_view text) {
  std::string level = upper_case(text);
  std::ranges::replace(level, '-', '_');
  if (std::ranges::count(registry::kCompatibilityLevels, level) > 0) return level;
  return invalid_request(
      fmt::format("the level {} is not one of {}", quote(text),
                  lower_case(fmt::to_string(fmt::join(registry::kCompatibilityLevels, ", ")))));
}

Status set_level(registry::RegistryAdmin& admin, const std::string& subject, const std::string& level) {
  TRY_ASSIGN(const std::string segment, registry::escaped_subject(subject));
  TRY(admin.call("PUT", "/config/" + segment, json::Object{{"compatibility", level}}));
  return {};
}

void SchemaVerdict::add(const registry::Findings& findings, const std::string& prefix) {
  for (const std::string& line : findings.lines(registry::Findings::Severity::kError))
    errors.push_back(prefix + line);
  for (const std::string& line : findings.lines(registry::Findings::Severity::kWarning))
    warnings.push_back(prefix + line);
}

Result<SchemaVerdict> compare_with_subject(registry::RegistryAdmin& admin, const std::string& subject,
                                           const registry::SchemaSource& source, const std::string& level) {
  SchemaVerdict verdict;
  TRY(add_comparisons(admin, subject, source, level, "", verdict));
  for (size_t i = 0; i < source.references.size(); ++i) {
    registry::SchemaSource part{
        .type = source.type, .root = source.references[i], .references = source.references};
    part.references.erase(part.references.begin() + static_cast<ptrdiff_t>(i));
    const std::string name = subject_of_reference(part.type, part.root);
    TRY_ASSIGN(const std::string its_level, admin.level(name));
    TRY(add_comparisons(admin, name, part, its_level, " of " + escape_controls(name), verdict));
  }
  return verdict;
}

Status require_compatible(Session& session, registry::RegistryAdmin& admin, const std::string& subject,
                          const registry::SchemaSource& source, const std::string& level) {
  TRY_ASSIGN(const SchemaVerdict verdict, compare_with_subject(admin, subject, source, level));
  if (!verdict.errors.empty())
    return invalid_config(
        fmt::format("{} is incompatible with {}", source.root.name, fmt::join(verdict.errors, "; ")));
  for (const std::string& warning : verdict.warnings)
    session.warn(fmt::format("subject {}: {}", subject, warning));
  return {};
}

std::string subject_of_reference(SchemaType type, const SchemaText& reference) {
  if (type == SchemaType::kProtobuf) return reference.name;
  if (type == SchemaType::kJson) {  // a subject cannot have ".."
    const std::string path = std::filesystem::path(reference.name).lexically_normal();
    return fmt::format("/{}", path).contains("/../") ? path.substr(path.rfind("../") + 3) : reference.name;
  }
  const json::Value root = registry::parse_schema_json(reference.text).value_or(nullptr);
  const std::string name(json::as_string(json::find(&root, "name")).value_or(reference.name));
  const std::string_view space = json::as_string(json::find(&root, "namespace")).value_or("");
  return name.contains('.') || space.empty() ? name : fmt::format("{}.{}", space, name);
}

Result<std::optional<Registration>> find_registration(registry::RegistryAdmin& admin,
                                                      const std::string& subject,
                                                      const registry::SchemaSource& source) {
  return SourceRegistrar(admin, source, false).visit(subject, source.root);
}

Result<Registration> register_source(registry::RegistryAdmin& admin, const std::string& subject,
                                     const registry::SchemaSource& source) {
  TRY_ASSIGN(const std::optional<Registration> added,
             SourceRegistrar(admin, source, true).visit(subject, source.root));
  return added.value_or(Registration());
}

}  // namespace moldau::cli
