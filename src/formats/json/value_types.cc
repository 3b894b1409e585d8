#include "formats/json/value_types.h"

#include "formats/json/assertions.h"

namespace moldau::registry::json_schema {
namespace {

struct TypeName {
  std::string_view name;
  Types types;
};

constexpr TypeName kTypeNames[] = {{"null", kNulls},       {"boolean", kBooleans}, {"number", kNumbers},
                                   {"integer", kIntegers}, {"string", kStrings},   {"array", kArrays},
                                   {"object", kObjects}};

}  // namespace

Types types_named(std::string_view name) {
  for (const TypeName& known : kTypeNames)
    if (known.name == name) return known.types;
  return 0;
}

Types type_of(const json::Value& value) {
  if (const auto number = number_of(&value)) return is_whole(*number) ? kIntegers : kFractions;
  if (value.is_string()) return kStrings;
  if (value.is_object()) return kObjects;
  if (value.is_array()) return kArrays;
  return value.is_bool() ? kBooleans : kNulls;
}

Types declared_types(const json::Value& node) {
  if (node.is_bool()) return node.get_bool() ? kAllTypes : 0;
  const json::Value* type = json::find(&node, "type");
  if (!type) return kAllTypes;
  Types types = 0;
  for (const json::Value& name : type->is_array() ? json::elements(type) : std::span(type, 1))
    types |= types_named(json::as_string(&name).value_or(""));
  return types;
}

std::string describe_types(Types types) {
  if (types == kAllTypes) return "any value";
  std::string text;
  const auto add = [&](std::string_view name) { text.append(text.empty() ? "" : " or ").append(name); };
  for (const TypeName& known : kTypeNames) {
    if ((types & known.types) != known.types) continue;
    add(known.name);
    types &= ~known.types;
  }
  if (types == kFractions) add("a number with a fraction");
  return text;
}

}  // namespace moldau::registry::json_schema
