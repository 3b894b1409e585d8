// Reads a file that the user names: a configuration, a secret, a plan.
#pragma once
#include <optional>
#include <string>

#include "base/result.h"

namespace moldau::cmd {

// Pipes work too. INVALID_REQUEST: "<path>: <reason>", also for a file above 256 MiB.
Result<std::string> read_file(const std::string& path);

// The absolute path without symbolic links; nullopt if it does not exist.
std::optional<std::string> real_path(const std::string& path);

}  // namespace moldau::cmd
