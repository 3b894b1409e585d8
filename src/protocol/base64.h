// Standard base64 with padding, in which JSON carries bytes.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace moldau::protocol {

std::string to_base64(Bytes bytes);
std::optional<std::string> parse_base64(std::string_view text);

}  // namespace moldau::protocol
