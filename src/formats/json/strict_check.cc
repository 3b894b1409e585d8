#include "formats/json/strict_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/quote.h"
#include "formats/codec/json_text.h"
#include "formats/json/assertions.h"
#include "formats/json/value_types.h"

namespace moldau::registry::json_schema {
namespace {

using json::Value;
using Test = bool (*)(const Value&);

bool is_schema(const Value& value) {
  return value.is_object() || value.is_bool();
}

template <Test test>
bool is_array_of(const Value& value) {
  return value.is_array() && std::ranges::all_of(value.get_array(), test);
}

template <Test test>
bool is_object_of(const Value& value) {
  return value.is_object() &&
         std::ranges::all_of(members_of(&value), [](const auto& member) { return test(member.value()); });
}

template <Test first, Test second>
bool is_either(const Value& value) {
  return first(value) || second(value);
}

bool is_text(const Value& value) {
  return value.is_string();
}

bool is_flag(const Value& value) {
  return value.is_bool();
}

bool is_list(const Value& value) {
  return value.is_array();
}

bool is_number(const Value& value) {
  return !std::isnan(number_of(&value).value_or(NAN));
}

bool is_positive(const Value& value) {
  return number_of(&value).value_or(0) > 0;
}

bool is_count(const Value& value) {
  const long double number = number_of(&value).value_or(-1);
  return number >= 0 && is_whole(number);
}

bool is_type_name(const Value& value) {
  return value.is_string() && types_named(value.get_string()) != 0;
}

bool is_schema_list(const Value& value) {
  return is_array_of<is_schema>(value) && !value.get_array().empty();
}

struct KeywordRule {
  std::string_view keywords;  // each between two spaces
  Test test;
  std::string_view expected;
};

constexpr KeywordRule kKeywordRules[] = {
    {" type ", is_either<is_type_name, is_array_of<is_type_name>>,
     "null, boolean, integer, number, string, array or object, or an array of these"},
    {" additionalItems additionalProperties contains else if not propertyNames then unevaluatedItems "
     "unevaluatedProperties ",
     is_schema, "a schema"},
    {" allOf anyOf oneOf prefixItems ", is_schema_list, "an array of one or more schemas"},
    {" items ", is_either<is_schema, is_array_of<is_schema>>, "a schema or an array of schemas"},
    {" $defs definitions dependentSchemas patternProperties properties ", is_object_of<is_schema>,
     "an object of schemas"},
    {" dependencies ", is_object_of<is_either<is_schema, is_array_of<is_text>>>,
     "an object of schemas or arrays of names"},
    {" dependentRequired ", is_object_of<is_array_of<is_text>>, "an object of arrays of names"},
    {" required ", is_array_of<is_text>, "an array of names"},
    {" enum ", is_list, "an array"},
    {" $ref format pattern ", is_text, "a string"},
    {" maximum minimum ", is_number, "a number"},
    {" exclusiveMaximum exclusiveMinimum ", is_either<is_number, is_flag>, "a number"},  // a flag in draft 4
    {" multipleOf ", is_positive, "a number above 0"},
    {" maxContains maxItems maxLength maxProperties minContains minItems minLength minProperties ", is_count,
     "a whole number of 0 or more"},
    {" uniqueItems ", is_flag, "true or false"},
};

std::optional<std::string> pointer_to(const Value* target, const Value& from) {
  if (&from == target) return "";
  for (const auto& member : members_of(&from))
    if (const auto rest = pointer_to(target, member.value()))
      return fmt::format("/{}{}", std::string_view(member.key()), *rest);
  const auto elements = json::elements(&from);
  for (size_t index = 0; index < elements.size(); ++index)
    if (const auto rest = pointer_to(target, elements[index])) return fmt::format("/{}{}", index, *rest);
  return std::nullopt;
}

std::unexpected<Error> invalid_keyword(const Schema& schema, const Value& value, std::string_view why) {
  constexpr size_t kMaxPointerBytes = 300;
  std::string place;
  for (const Value& document : schema.documents)
    if (const auto pointer = pointer_to(&value, document))
      place = quote(*pointer, kMaxPointerBytes) +
              (&document == &schema.documents.front() ? "" : " in a reference");
  return invalid_request(fmt::format("invalid JSON Schema: {} is {}, {}", place, describe_json(value), why));
}

Status check_keywords(const Schema& schema, const Value& node) {
  for (const auto& member : members_of(&node)) {
    const std::string_view keyword = member.key();
    if (keyword == "$dynamicRef" || keyword == "$recursiveRef")
      return invalid_keyword(schema, member.value(), "but this keyword is not supported");
    if (keyword.contains(' ')) continue;
    const std::string word = fmt::format(" {} ", keyword);
    for (const KeywordRule& rule : kKeywordRules)
      if (rule.keywords.contains(word) && !rule.test(member.value()))
        return invalid_keyword(schema, member.value(), fmt::format("but must be {}", rule.expected));
  }
  const auto reference = schema.references.find(&node);
  if (reference == schema.references.end() ||
      (reference->second.target && is_schema(*reference->second.target)))
    return {};
  return invalid_keyword(schema, *json::find(&node, "$ref"),
                         "which names no schema in the file or its references");
}

}  // namespace

Status check_strictly(const Schema& schema) {
  for (const Value* node : schema.subschemas) TRY(check_keywords(schema, *node));
  return {};
}

}  // namespace moldau::registry::json_schema
