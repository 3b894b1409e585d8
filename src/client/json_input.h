// JSON that a person wrote: records for `moldau produce`, reassignment plans.
#pragma once
#include <string_view>

#include "base/json/json.h"

namespace moldau::client {

// As json::parse(), but the error also names a common mistake that the text seems to have.
Result<json::Value> parse_json_input(std::string_view text);

}  // namespace moldau::client
