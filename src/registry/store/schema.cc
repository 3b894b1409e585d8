#include "registry/store/schema.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/quote.h"
#include "formats/avro/normal_form.h"
#include "formats/codec/json_text.h"
#include "formats/protobuf/forms.h"

namespace moldau::registry {
namespace {

Result<std::string> normal_form_of(const Schema& schema) {
  if (schema.type == SchemaType::kAvro) return avro::normal_form({.root = {.text = schema.text}});
  if (schema.type == SchemaType::kProtobuf) return proto::rough_form(schema.text);
  TRY_ASSIGN(const json::Value document, parse_schema_json(schema.text));
  return json::serialize(sorted_json(document));
}

const json::Value* find_given(const json::Value& object, std::string_view name) {
  const json::Value* member = json::find(&object, name);
  return member && !member->is_null() ? member : nullptr;
}

Result<SchemaType> read_type(const json::Value* name) {
  if (!name || json::as_string(name) == "") return SchemaType::kAvro;
  for (const SchemaType type : {SchemaType::kAvro, SchemaType::kProtobuf, SchemaType::kJson})
    if (upper_case(json::as_string(name).value_or("")) == type_name(type)) return type;
  return invalid_request(fmt::format("schemaType is {}, not AVRO, PROTOBUF or JSON", describe_json(*name)));
}

Result<std::vector<Reference>> read_references(const json::Value* list) {
  if (list && !list->is_array()) return invalid_request("references must be an array");
  std::vector<Reference> references;
  for (const json::Value& element : json::elements(list)) {
    const auto name = json::as_string(json::find(&element, "name"));
    const auto subject = json::as_string(json::find(&element, "subject"));
    const auto version = json::as_integer<int32_t>(json::find(&element, "version"));
    if (!name || !subject || !version)
      return invalid_request("each reference needs a name, a subject and a version");
    references.push_back({std::string(*name), std::string(*subject), *version});
  }
  return references;
}

// Some clients write each unset member as null, and others leave it out.
Result<std::string> read_annotation(const json::Value& object, std::string_view name) {
  const json::Value* given = find_given(object, name);
  if (!given) return "";
  if (!given->is_object()) return invalid_request(fmt::format("{} must be an object", name));
  json::Object members;
  for (const auto& member : given->get_object())
    if (!member.value().is_null()) members.emplace(member.key(), member.value());
  return json::serialize(sorted_json(members));
}

}  // namespace

Fingerprint fingerprint_of(const Schema& schema) {
  std::string input(type_name(schema.type));
  std::vector<Reference> references = schema.references;
  std::ranges::sort(references);
  for (const Reference& reference : references)
    input += fmt::format(" {} {} {}", json_string(reference.name), json_string(reference.subject),
                         reference.version);
  const Result<std::string> form = normal_form_of(schema);
  input += form ? "\nform " + *form : "\ntext " + schema.text;
  Fingerprint fingerprint;
  SHA256(as_bytes(input).data(), input.size(), fingerprint.data());
  return fingerprint;
}

Result<Schema> read_schema_members(const json::Value& object) {
  const auto text = json::as_string(json::find(&object, "schema"));
  if (!text) return invalid_request("schema must be a string");
  Schema schema{.text = std::string(*text)};
  TRY_ASSIGN(schema.type, read_type(find_given(object, "schemaType")));
  TRY_ASSIGN(schema.references, read_references(find_given(object, "references")));
  TRY_ASSIGN(schema.metadata, read_annotation(object, "metadata"));
  TRY_ASSIGN(schema.rule_set, read_annotation(object, "ruleSet"));
  return schema;
}

void write_schema_members(const Schema& schema, json::Object& object) {
  if (schema.type != SchemaType::kAvro) object["schemaType"] = type_name(schema.type);
  json::Array references;
  for (const Reference& reference : schema.references)
    references.push_back(json::Object{
        {"name", reference.name}, {"subject", reference.subject}, {"version", reference.version}});
  if (!references.empty()) object["references"] = std::move(references);
  if (!schema.metadata.empty()) object["metadata"] = json::parse(schema.metadata).value_or(nullptr);
  if (!schema.rule_set.empty()) object["ruleSet"] = json::parse(schema.rule_set).value_or(nullptr);
  object["schema"] = schema.text;
}

}  // namespace moldau::registry
