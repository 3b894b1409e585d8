// `moldau playground`: a cluster of three nodes on this machine, and the commands that make them fail.
#pragma once
#include <iosfwd>
#include <span>
#include <string>
#include <string_view>

#include "cli/command_line.h"

namespace moldau::cli::playground {

inline constexpr std::string_view kDescription =
    "run three nodes on this machine, and make them fail on request";

// Returns the exit code: 0 done, 1 refused or failed, 2 wrong use.
int run_command(std::span<const std::string> args, std::ostream& out, std::ostream& err);
CommandSyntax syntax();

}  // namespace moldau::cli::playground
