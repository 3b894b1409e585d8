#include "formats/avro/normal_form.h"

#include <algorithm>
#include <map>

#include "formats/codec/json_text.h"

namespace moldau::registry::avro {
namespace {

constexpr std::string_view kPrimitiveNames[] = {"null",  "boolean", "int",   "long",
                                                "float", "double",  "bytes", "string"};

std::string qualified(std::string_view name, std::string_view space) {
  if (name.starts_with('.')) return std::string(name.substr(1));
  return name.contains('.') || space.empty() ? std::string(name)
                                             : std::string(space) + '.' + std::string(name);
}

std::optional<std::string> defined_name(const json::Value& node, std::string_view space) {
  const auto kind = json::as_string(json::find(&node, "type"));
  const auto name = json::as_string(json::find(&node, "name"));
  if (!name || (kind != "record" && kind != "error" && kind != "enum" && kind != "fixed"))
    return std::nullopt;
  return qualified(*name, json::as_string(json::find(&node, "namespace")).value_or(space));
}

class Normalizer {
 public:
  void add_reference(json::Value document) {
    if (auto name = defined_name(document, "")) unwritten_.emplace(*std::move(name), std::move(document));
  }

  void normalize(json::Value& node, std::string_view space, size_t depth) {
    if (node.is_string()) return normalize_name(node, space, depth);
    if (node.is_array())
      for (json::Value& branch : node.get_array()) normalize(branch, space, depth + 1);
    if (!node.is_object()) return;
    json::Object& object = node.get_object();
    if (const auto name = defined_name(node, space)) return normalize_definition(object, *name, depth);
    if (object.size() == 1 && object.contains("type")) {
      node = json::Value(object["type"]);
      return normalize(node, space, depth + 1);
    }
    for (const std::string_view key : {"items", "values"})
      if (json::Value* element = object.if_contains(key)) normalize(*element, space, depth + 1);
  }

 private:
  void normalize_name(json::Value& node, std::string_view space, size_t depth) {
    if (std::ranges::count(kPrimitiveNames, std::string_view(node.get_string())) > 0) return;
    const std::string name = qualified(node.get_string(), space);
    node = name;
    if (depth >= kMaxSchemaDepth) return;  // a chain of references would otherwise add up their depths
    if (auto definition = unwritten_.extract(name)) {
      node = std::move(definition.mapped());
      normalize(node, "", depth + 1);
    }
  }

  void normalize_definition(json::Object& object, const std::string& name, size_t depth) {
    unwritten_.erase(name);
    object["name"] = name;
    object.erase("namespace");
    json::Value* fields = object.if_contains("fields");
    if (!fields || !fields->is_array()) return;
    for (json::Value& field : fields->get_array()) {
      if (!json::find(&field, "type")) continue;
      normalize(field.get_object()["type"], namespace_of(name), depth + 1);
      if (json::as_string(json::find(&field, "order")) == "ascending") field.get_object().erase("order");
    }
  }

  std::map<std::string, json::Value> unwritten_;  // by the name that each reference defines
};

}  // namespace

Result<std::string> normal_form(const SchemaSource& source) {
  Normalizer normalizer;
  for (const SchemaText& reference : source.references) {
    TRY_ASSIGN(json::Value document, json::parse(reference.text, kMaxSchemaDepth));
    normalizer.add_reference(std::move(document));
  }
  TRY_ASSIGN(json::Value root, json::parse(source.root.text, kMaxSchemaDepth));
  normalizer.normalize(root, "", 0);
  return json::serialize(sorted_json(root));
}

}  // namespace moldau::registry::avro
