// Sets of the types that a JSON value can have. "number" is two of them, because "integer" is a part of it.
#pragma once
#include <string>
#include <string_view>

#include "base/json/json.h"

namespace moldau::registry::json_schema {

using Types = unsigned;
inline constexpr Types kNulls = 1, kBooleans = 2, kIntegers = 4, kFractions = 8, kStrings = 16, kArrays = 32,
                       kObjects = 64;
inline constexpr Types kNumbers = kIntegers | kFractions;
inline constexpr Types kAllTypes = 127;

Types types_named(std::string_view name);  // 0 for an unknown name
Types type_of(const json::Value& value);
// What the keyword "type" of a subschema allows.
Types declared_types(const json::Value& node);
// As in "null or a string".
std::string describe_types(Types types);

}  // namespace moldau::registry::json_schema
