// The commands that set up the user's shell and need no cluster: `moldau context` and `moldau completion`.
#pragma once
#include <functional>
#include <iosfwd>
#include <span>
#include <string>
#include <string_view>

#include "cli/command_line.h"

namespace moldau::cli {

inline constexpr std::string_view kContextDescription = "save cluster addresses under a name, and select one";
inline constexpr std::string_view kCompletionDescription = "print a completion script for bash, zsh or fish";

// Both return the exit code.
int run_context_command(std::span<const std::string> args, std::ostream& out, std::ostream& err);
int run_completion_command(std::span<const std::string> args, const std::function<CommandSyntax()>& program,
                           std::ostream& out, std::ostream& err);

CommandSyntax context_syntax();
CommandSyntax completion_syntax();

}  // namespace moldau::cli
