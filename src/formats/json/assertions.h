// The keywords of JSON Schema that need no subschema and no pattern: types, constants, bounds and required names.
#pragma once
#include "base/json/json.h"
#include "formats/codec/traversal.h"

namespace moldau::registry::json_schema {

Status check_assertions(const json::Value& schema, const json::Value& value, Traversal& traversal);
// `names` is an array of the members that `object` must have.
Status check_required(const json::Value* names, const json::Value& object, Traversal& traversal);

bool is_whole(long double number);
bool is_true(const json::Value* value);
bool is_multiple(long double number, long double divisor);
// Exact for all 64-bit integers. Nothing if it is null or not a number.
std::optional<long double> number_of(const json::Value* value);

}  // namespace moldau::registry::json_schema
