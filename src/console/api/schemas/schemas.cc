#include <fmt/format.h>

#include "base/ascii.h"
#include "client/registry/built_in.h"
#include "client/registry/registry_admin.h"
#include "client/text_search.h"
#include "console/api/input.h"
#include "console/api/schemas/handlers.h"

namespace moldau::console {
namespace {

Result<registry::RegistryAdmin> open_built_in(const Call& call) {
  return registry::RegistryAdmin::open(registry::settings_of_built_in(call.cluster),
                                       registry::connect_through(call.cluster), call.cluster.timeout());
}

}  // namespace

Result<json::Object> list_subjects(const Call& call) {
  TRY_ASSIGN(const Page page, page_parameters(call));
  const auto search = call.parameters.find("search");
  const client::TextSearch part(search == call.parameters.end() ? "" : search->second);
  TRY_ASSIGN(registry::RegistryAdmin admin, open_built_in(call));
  const auto all = admin.call("GET", "/subjects");
  if (!all && all.error().code != ErrorCode::kUnsupportedVersion) return std::unexpected(all.error());
  std::vector<std::string_view> found;
  for (const json::Value& each : json::elements(all ? &*all : nullptr))
    if (const auto name = json::as_string(&each); name && part.is_in(*name)) found.push_back(*name);
  json::Array subjects;
  for (const std::string_view name : page.of(found)) {
    const auto address = registry::SchemaAddress::of_subject(name, std::nullopt);
    TRY_ASSIGN(const json::Value latest,
               address ? admin.find("GET", address->path + "?format=none") : json::Value());
    if (latest.is_null()) continue;  // it has just been deleted, or no URL can name it
    const auto listed = registry::ListedVersion::read(latest);
    subjects.push_back(json::Object{
        {"subject", name}, {"type", listed.type}, {"version", listed.version}, {"id", listed.id}});
  }
  return json::Object{
      {"enabled", all.has_value()}, {"total", found.size()}, {"subjects", std::move(subjects)}};
}

Result<json::Object> get_subject(const Call& call) {
  TRY_ASSIGN(const std::string subject, text_parameter(call, "subject"));
  TRY_ASSIGN(const std::string segment, registry::escaped_subject(subject));
  TRY_ASSIGN(registry::RegistryAdmin admin, open_built_in(call));
  TRY_ASSIGN(const json::Value mode,
             admin.call("GET", fmt::format("/mode/{}?defaultToGlobal=true", segment)));
  TRY_ASSIGN(const json::Value all,
             admin.call("GET", "/schemas?deleted=true&format=none&subjectPrefix=" + segment));
  json::Array versions;
  for (const json::Value& each : json::elements(&all))
    if (const auto listed = registry::ListedVersion::read(each); listed.subject == subject)
      versions.push_back(
          json::Object{{"version", listed.version}, {"id", listed.id}, {"deleted", listed.is_deleted}});
  if (versions.empty())
    return fail(ErrorCode::kResourceNotFound, fmt::format("There is no subject {}.", subject));
  TRY_ASSIGN(const std::string level, admin.level(subject));
  return json::Object{{"subject", subject},
                      {"compatibility", level},
                      {"mode", json::as_string(json::find(&mode, "mode")).value_or("")},
                      {"versions", std::move(versions)}};
}

Result<json::Object> get_subject_version(const Call& call) {
  TRY_ASSIGN(const std::string subject, text_parameter(call, "subject"));
  TRY_ASSIGN(const int64_t number, integer_parameter(call, "version", {.min = 1}));
  TRY_ASSIGN(registry::RegistryAdmin admin, open_built_in(call));
  TRY_ASSIGN(const registry::ListedVersion found, admin.version(subject, static_cast<int32_t>(number)));
  json::Array references;
  for (const auto& each : found.references)
    references.push_back(
        json::Object{{"name", each.name}, {"subject", each.subject}, {"version", each.version}});
  return json::Object{{"subject", found.subject},
                      {"version", found.version},
                      {"id", found.id},
                      {"type", found.type},
                      {"deleted", found.is_deleted},
                      {"schema", found.text},
                      {"references", std::move(references)}};
}

}  // namespace moldau::console
