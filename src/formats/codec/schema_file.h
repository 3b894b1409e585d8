// The text of a schema file that a user has saved, in any usual encoding and with any line ends.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau::registry {

// An error begins with `path`.
Result<std::string> decode_schema_file(std::string_view path, std::string_view bytes);

}  // namespace moldau::registry
