// Compares the keywords of two subschemas that limit a number, a length or a count.
#pragma once
#include <string>
#include <vector>

#include "formats/json/value_types.h"

namespace moldau::registry::json_schema {

// The reader's limits, as in "maxLength 5", that a value of the writer with one of these types may violate.
std::vector<std::string> limits_not_kept(const json::Value& reader, const json::Value& writer, Types types);

}  // namespace moldau::registry::json_schema
