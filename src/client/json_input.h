// JSON that a person wrote: records for `moldau produce`, reassignment plans.
#pragma once
#include <string_view>

#include "base/json/json.h"

namespace moldau::client {

// As json::parse(), but the error also names a common mistake that the text seems to have.
Result<json::Value> parse_json_input(std::string_view text);
size_t count_json_values(std::string_view text);  // at most, and without parsing

}  // namespace moldau::client
