// Reads a file that the user names: a configuration, a secret, a plan.
#pragma once
#include <string>

#include "base/result.h"

namespace moldau::cmd {

// Pipes work too. INVALID_REQUEST: "<path>: <reason>", also for a file above 256 MiB.
Result<std::string> read_file(const std::string& path);

}  // namespace moldau::cmd
