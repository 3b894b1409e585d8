#include "registry/validation/known_schema.h"

#include "formats/compile.h"
#include "registry/store/schema.h"

namespace moldau::registry {

std::shared_ptr<const KnownSchema> KnownSchema::read(std::string_view body) {
  const json::Value response = json::parse(body, kMaxSchemaDepth).value_or(nullptr);
  const json::Value* root = json::find(&response, "root");
  Result<Schema> schema = root ? read_schema_members(*root) : invalid_request("it has no schema");
  if (!schema) return nullptr;
  const auto text_of = [](const json::Value* value) {
    return std::string(json::as_string(value).value_or(""));
  };
  SchemaSource source{
      .type = schema->type, .root = {.text = std::move(schema->text)}, .keeps_patterns = true};
  for (const json::Value& reference : json::elements(json::find(&response, "references")))
    source.references.push_back(
        {text_of(json::find(&reference, "name")), text_of(json::find(&reference, "schema"))});
  auto known = std::make_shared<KnownSchema>();
  known->codec = compile_schema(source);
  known->is_encrypted = !json::elements(json::find(json::find(root, "ruleSet"), "encodingRules")).empty();
  for (const json::Value& subject : json::elements(json::find(&response, "subjects")))
    known->subjects.insert(text_of(&subject));
  known->bytes = body.size();
  known->hash = std::hash<std::string_view>()(body);
  return known;
}

}  // namespace moldau::registry
