#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "formats/protobuf/forms.h"
#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

// `format=serialized` asks for a Protobuf schema as a descriptor, and `format=stored` for the text that was registered.
// `format=none` is for a listing that needs no texts.
// Every client can try the stored text, so that is returned if the conversion fails.
std::string text_in_format(const ApiCall& call, const Schema& schema) {
  const std::string_view format = call.parameter("format");
  if (format == "none") return {};
  if (schema.type != SchemaType::kProtobuf || format == "stored") return schema.text;
  if (format != "serialized") return proto::as_source_code(schema.text).value_or(schema.text);
  const auto source = source_of(call.store, schema);
  return source ? proto::as_descriptor(*source).value_or(schema.text) : schema.text;
}

// The versions with the path's id that the caller may read; at least one.
Refusable<Versions> readable_versions_of_id(const ApiCall& call) {
  int32_t id = 0;
  if (!absl::SimpleAtoi(call.number, &id)) return refuse(Code::kNoRoute, "HTTP 404 Not Found");
  Versions found = call.store.versions_with_id(id, Deleted::kIncluded);
  if (found.empty()) return refuse(Code::kNoSchema, fmt::format("Schema {} not found", id));
  std::erase_if(found, [&](const Version* each) { return !call.permissions.may_read(each->subject); });
  if (found.empty())
    return refuse(Code::kDenied, fmt::format("User is denied operation Read on Schema: {}", id));
  return found;
}

Versions readable_versions(const ApiCall& call, Deleted deleted) {
  std::string_view prefix = call.parameter("subjectPrefix");
  if (prefix.starts_with(":*:") || prefix.starts_with(":.:")) prefix.remove_prefix(3);
  Versions found = call.store.versions_with_prefix(prefix, deleted);
  std::erase_if(found, [&](const Version* each) { return !call.permissions.may_read(each->subject); });
  return found;
}

// `versions` is sorted by subject.
Versions latest_of_each_subject(const Versions& versions) {
  Versions latest;
  for (const Version* each : versions) {
    if (!latest.empty() && latest.back()->subject == each->subject) latest.pop_back();
    latest.push_back(each);
  }
  return latest;
}

json::Array subjects_of(const Versions& versions) {
  json::Array subjects;
  for (const Version* each : latest_of_each_subject(versions)) subjects.emplace_back(each->subject);
  return subjects;
}

void drop_deleted_unless_asked(const ApiCall& call, Versions& versions) {
  if (!call.flag("deleted")) std::erase_if(versions, [](const Version* each) { return each->is_deleted; });
}

bool has_asked_properties(const ApiCall& call, const Schema& schema) {
  const json::Value metadata = json::parse(schema.metadata).value_or(nullptr);
  auto [value, last_value] = call.query.equal_range("value");
  for (auto [key, last_key] = call.query.equal_range("key"); key != last_key && value != last_value;
       ++key, ++value)
    if (json::as_string(json::find(json::find(&metadata, "properties"), key->second)) != value->second)
      return false;
  return !schema.metadata.empty();
}

}  // namespace

json::Object describe_in_format(const ApiCall& call, const Version& version) {
  json::Object described = describe_version(version);
  described["schema"] = text_in_format(call, *version.schema);
  return described;
}

Handled list_schemas(ApiCall& call) {
  Versions found = readable_versions(call, call.deleted());
  if (call.flag("latestOnly")) found = latest_of_each_subject(found);
  json::Array described;
  for (const Version* each : call.page(found)) described.push_back(describe_in_format(call, *each));
  return described;
}

Handled get_schema(ApiCall& call) {
  TRY_ASSIGN(const Versions found, readable_versions_of_id(call));
  // If another registry has given the id to two schemas, the subject tells which one is meant.
  const auto of_subject = std::ranges::find(found, call.parameter("subject"), &Version::subject);
  const Schema& schema = *(of_subject == found.end() ? found.front() : *of_subject)->schema;
  json::Object described;
  write_schema_members(schema, described);
  described["schema"] = text_in_format(call, schema);
  if (call.flag("fetchMaxId")) described["maxId"] = call.store.highest_id();
  return described;
}

Handled list_subjects_of_id(ApiCall& call) {
  TRY_ASSIGN(Versions found, readable_versions_of_id(call));
  drop_deleted_unless_asked(call, found);
  return subjects_of(call.page(latest_of_each_subject(found)));
}

Handled list_versions_of_id(ApiCall& call) {
  TRY_ASSIGN(Versions found, readable_versions_of_id(call));
  drop_deleted_unless_asked(call, found);
  json::Array described;
  for (const Version* each : call.page(found))
    described.push_back(json::Object{{"subject", each->subject}, {"version", each->number}});
  return described;
}

Handled list_subjects(ApiCall& call) {
  // For an export, which must not pass for a whole one.
  if (call.flag("complete"))
    for (const Version* each : call.store.versions_with_prefix("", call.deleted()))
      if (!call.permissions.may_read(each->subject))
        return refuse(Code::kDenied,
                      "User is denied operation Read on some subjects. Alter on the cluster allows all.");
  const bool only_deleted = call.flag("deletedOnly");
  Versions latest =
      latest_of_each_subject(readable_versions(call, only_deleted ? Deleted::kIncluded : call.deleted()));
  if (only_deleted)
    std::erase_if(latest, [&](const Version* each) {
      return !call.store.versions_of(each->subject, Deleted::kLeftOut).empty();
    });
  return subjects_of(call.page(latest));
}

Handled list_versions(ApiCall& call) {
  const bool only_deleted = call.flag("deletedOnly");
  TRY_ASSIGN(Versions found, call.versions(only_deleted ? Deleted::kIncluded : call.deleted()));
  if (only_deleted) std::erase_if(found, [](const Version* each) { return !each->is_deleted; });
  json::Array numbers;
  for (const Version* each : call.page(found)) numbers.emplace_back(each->number);
  return numbers;
}

Handled get_version(ApiCall& call) {
  TRY_ASSIGN(const Version* found, call.version(call.deleted()));
  return describe_in_format(call, *found);
}

Handled get_version_by_metadata(ApiCall& call) {
  TRY_ASSIGN(const Versions all, call.versions(call.deleted()));
  for (size_t i = all.size(); i-- > 0;)
    if (has_asked_properties(call, *all[i]->schema)) return describe_in_format(call, *all[i]);
  return refuse(Code::kNoSchema, "Schema not found");
}

Handled list_referrers(ApiCall& call) {
  TRY_ASSIGN(const Version* target, call.version(Deleted::kIncluded));
  std::set<int32_t> ids;
  for (const Version* each : referrers_of(call.store, {target}, Deleted::kLeftOut)) ids.insert(each->id);
  return json::array_of(ids);
}

}  // namespace moldau::registry
