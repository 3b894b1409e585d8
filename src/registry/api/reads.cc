#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/ascii.h"
#include "base/quote.h"
#include "formats/avro/normal_form.h"
#include "formats/protobuf/forms.h"
#include "formats/serde/schema_name.h"
#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

Refusable<std::string> resolved_text(const ApiCall& call, const Schema& schema) {
  if (schema.references.empty()) return schema.text;
  if (schema.type != SchemaType::kAvro)
    return refuse(Code::kUnprocessable,
                  "format=resolved can write out only the references of an Avro schema.");
  const auto source = source_of(call.store, schema);
  auto text = source ? avro::normal_form(*source) : std::unexpected(source.error());
  if (!text) return refuse(Code::kInvalidSchema, text.error().message);
  return *std::move(text);
}

// `format=serialized` asks for a Protobuf schema as a descriptor, and `format=stored` for the text that was registered.
// `format=none` is for a listing that needs no texts.
// Every client can try the stored text, so that is returned if the conversion of Protobuf fails.
Refusable<std::string> text_in_format(const ApiCall& call, const Schema& schema) {
  const std::string format = lower_case(call.parameter("format"));
  if (format == "none") return std::string();
  if (format == "stored") return schema.text;
  if (format == "resolved") return resolved_text(call, schema);
  if (!format.empty() && format != "serialized" && format != "default")
    return refuse(Code::kUnprocessable,
                  fmt::format("This registry does not support the format {}. It has resolved and serialized.",
                              quote(format)));
  if (schema.type != SchemaType::kProtobuf) return schema.text;
  const auto source = source_of(call.store, schema);
  if (!source) return schema.text;
  return (format == "serialized" ? proto::as_descriptor(*source) : proto::as_source_code(*source))
      .value_or(schema.text);
}

// Those of the path's id or GUID that the caller may read; at least one.
Refusable<Versions> readable_among(const ApiCall& call, Versions found) {
  if (found.empty()) return refuse(Code::kNoSchema, fmt::format("Schema {} not found", call.number));
  std::erase_if(found, [&](const Version* each) { return !call.may_read(*each); });
  if (found.empty())
    return refuse(Code::kDenied, fmt::format("User is denied operation Read on Schema: {}", call.number));
  return found;
}

Refusable<Versions> readable_versions_of_id(const ApiCall& call) {
  int32_t id = 0;
  if (!absl::SimpleAtoi(call.number, &id)) return refuse(Code::kNoRoute, "HTTP 404 Not Found");
  return readable_among(call, call.store.versions_with_id(id, Deleted::kIncluded));
}

Refusable<Versions> readable_versions_of_guid(const ApiCall& call) {
  const std::optional<Uuid> guid = parse_guid(call.number);
  return readable_among(call, guid ? call.store.versions_with_guid(*guid) : Versions());
}

Handled describe_schema(const ApiCall& call, const Version& version) {
  json::Object described{{"guid", guid_text(version.guid)}};
  write_schema_members(*version.schema, described);
  TRY_ASSIGN(described["schema"], text_in_format(call, *version.schema));
  if (call.flag("fetchMaxId")) described["maxId"] = call.store.highest_id();
  return described;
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

Handled describe_in_format(const ApiCall& call, const Version& version) {
  json::Object described = describe_version(version);
  TRY_ASSIGN(described["schema"], text_in_format(call, *version.schema));
  return described;
}

Handled list_schemas(ApiCall& call) {
  Versions found = readable_versions(call, call.deleted());
  if (call.flag("latestOnly")) found = latest_of_each_subject(found);
  json::Array described;
  for (const Version* each : call.page(found)) {
    TRY_ASSIGN(described.emplace_back(nullptr), describe_in_format(call, *each));
  }
  return described;
}

Handled get_schema(ApiCall& call) {
  TRY_ASSIGN(const Versions found, readable_versions_of_id(call));
  // If another registry has given the id to two schemas, the subject tells which one is meant.
  const auto of_subject = std::ranges::find(found, call.parameter("subject"), &Version::subject);
  return describe_schema(call, *(of_subject == found.end() ? found.front() : *of_subject));
}

Handled get_schema_by_guid(ApiCall& call) {
  TRY_ASSIGN(const Versions found, readable_versions_of_guid(call));
  return describe_schema(call, *found.front());
}

Handled list_ids_of_guid(ApiCall& call) {
  TRY_ASSIGN(const Versions found, readable_versions_of_guid(call));
  return json::Array{json::Object{{"context", "."}, {"id", found.front()->id}}};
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
  if (call.flag("complete")) TRY(call.require_read_of_all());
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
  for (const Version* each : call.page(call.store.referrers_of(*target, call.deleted())))
    ids.insert(each->id);
  return json::array_of(ids);
}

}  // namespace moldau::registry
