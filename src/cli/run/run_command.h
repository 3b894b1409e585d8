// `moldau run`: temporary nodes for one command, or for as long as the parent process lives.
#pragma once
#include <iosfwd>
#include <span>
#include <string>
#include <string_view>

#include "cli/usage/syntax.h"

namespace moldau::cli::test_run {

inline constexpr std::string_view kDescription =
    "run a command, such as your tests, beside a temporary broker or cluster";

// Returns the command's exit code. If a signal ended the command, it ends this process too, after the cleanup.
// Before the command starts: 1 failed, 2 wrong use.
int run_command(std::span<const std::string> args, std::ostream& out, std::ostream& err);
CommandSyntax syntax();

}  // namespace moldau::cli::test_run
