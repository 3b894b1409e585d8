// JSON that a person wrote: records for `moldau produce`, reassignment plans.
#pragma once
#include <string_view>

#include "protocol/json_value.h"

namespace moldau::cli {

// As protocol::parse_json(), but the error also names a common mistake that the text seems to have.
Result<protocol::JsonValue> parse_json_input(std::string_view text);

}  // namespace moldau::cli
