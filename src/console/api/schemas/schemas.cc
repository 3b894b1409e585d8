#include <fmt/format.h>

#include "base/ascii.h"
#include "console/api/input.h"
#include "console/api/schemas/handlers.h"
#include "registry/client/built_in.h"
#include "registry/client/registry_admin.h"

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
  const std::string part = search == call.parameters.end() ? "" : lower_case(search->second);
  TRY_ASSIGN(registry::RegistryAdmin admin, open_built_in(call));
  const auto latest = admin.call("GET", "/schemas?latestOnly=true&format=none");
  if (!latest && latest.error().code != ErrorCode::kUnsupportedVersion)
    return std::unexpected(latest.error());
  std::vector<registry::ListedVersion> found;
  for (const json::Value& each : json::elements(latest ? &*latest : nullptr))
    if (auto listed = registry::ListedVersion::read(each); contains_ignoring_case(listed.subject, part))
      found.push_back(std::move(listed));
  json::Array subjects;
  for (const registry::ListedVersion& each : page.of(found))
    subjects.push_back(json::Object{
        {"subject", each.subject}, {"type", each.type}, {"version", each.version}, {"id", each.id}});
  return json::Object{
      {"enabled", latest.has_value()}, {"total", found.size()}, {"subjects", std::move(subjects)}};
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
