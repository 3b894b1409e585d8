#include "formats/avro/normal_form.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/ascii.h"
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

// Avro's Java library keeps each of these attributes only on these kinds of types.
constexpr std::pair<std::string_view, std::string_view> kOwnersOfAttributes[] = {
    {"aliases", " record error enum fixed "},
    {"doc", " record error enum fixed "},
    {"name", " record error enum fixed "},
    {"namespace", " record error enum fixed "},
    {"fields", " record error "},
    {"items", " array "},
    {"size", " fixed "},
    {"symbols", " enum "},
    {"values", " map "}};

void drop_foreign_attributes(json::Object& type) {
  const std::string kind = ' ' + std::string(json::as_string(type.if_contains("type")).value_or("")) + ' ';
  for (const auto& [attribute, owners] : kOwnersOfAttributes)
    if (!owners.contains(kind)) type.erase(attribute);
}

// Of a named type or a field. A field's aliases have no namespace.
void normalize_doc_and_aliases(json::Object& object, std::string_view space) {
  if (!json::as_string(object.if_contains("doc"))) object.erase("doc");
  const auto written = json::elements(object.if_contains("aliases"));
  if (!std::ranges::all_of(written, &json::Value::is_string)) return;
  std::set<std::string> aliases;
  for (const json::Value& alias : written) {
    const std::string name = qualified(alias.get_string(), space);
    aliases.insert(name.contains('.') || space.empty() ? name : '.' + name);
  }
  object.erase("aliases");
  if (!aliases.empty()) object["aliases"] = json::array_of(aliases);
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
    drop_foreign_attributes(object);
    if (const auto name = defined_name(node, space)) return normalize_definition(object, *name, space, depth);
    if (object.size() == 1 && object.contains("type")) {
      node = json::Value(object["type"]);
      return normalize(node, space, depth + 1);
    }
    for (const std::string_view key : {"items", "values"})
      if (json::Value* element = object.if_contains(key)) normalize(*element, space, depth + 1);
  }

 private:
  bool is_known(const std::string& name) const {
    return written_.contains(name) || unwritten_.contains(name);
  }

  void normalize_name(json::Value& node, std::string_view space, size_t depth) {
    const std::string given(node.get_string());
    if (std::ranges::count(kPrimitiveNames, given) > 0) return;
    std::string name = qualified(given, space);
    if (!is_known(name) && is_known(given)) name = given;  // a type without a namespace
    node = name;
    if (depth >= kMaxSchemaDepth) return;  // a chain of references would otherwise add up their depths
    if (auto definition = unwritten_.extract(name)) {
      node = std::move(definition.mapped());
      node.get_object()["namespace"] = namespace_of(name);
      normalize(node, space, depth + 1);
    }
  }

  void normalize_definition(json::Object& object, const std::string& name, std::string_view outer_space,
                            size_t depth) {
    unwritten_.erase(name);
    written_.insert(name);
    object["name"] = name;
    object.erase("namespace");
    if (!name.contains('.') && !outer_space.empty()) object["namespace"] = "";
    normalize_doc_and_aliases(object, namespace_of(name));
    json::Value* fields = object.if_contains("fields");
    if (!fields || !fields->is_array()) return;
    for (json::Value& field : fields->get_array()) {
      if (!json::find(&field, "type")) continue;
      json::Object& members = field.get_object();
      normalize(members["type"], namespace_of(name), depth + 1);
      normalize_doc_and_aliases(members, "");
      if (json::Value* given = members.if_contains("default");
          given && given->is_int64() && (members["type"] == "float" || members["type"] == "double"))
        *given = static_cast<double>(given->get_int64());
      const std::string order =
          lower_case(json::as_string(members.if_contains("order")).value_or("ascending"));
      members["order"] = order;
      if (order == "ascending") members.erase("order");
    }
  }

  std::set<std::string> written_;
  std::map<std::string, json::Value> unwritten_;  // by the name that each reference defines
};

}  // namespace

Result<std::string> normal_form(const SchemaSource& source) {
  Normalizer normalizer;
  for (const SchemaText& reference : source.references) {
    TRY_ASSIGN(json::Value document, parse_schema_json(reference.text));
    normalizer.add_reference(std::move(document));
  }
  TRY_ASSIGN(json::Value root, parse_schema_json(source.root.text));
  normalizer.normalize(root, "", 0);
  return json::serialize(sorted_json(root));
}

}  // namespace moldau::registry::avro
