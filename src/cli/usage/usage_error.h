// Messages for a command line that the parser has refused.
#pragma once
#include <string>
#include <string_view>

#include "cli/usage/syntax.h"

namespace moldau::cli {

// For a word that is neither a subcommand, an option nor an argument of `command`.
std::string explain_unknown_word(const CommandSyntax& command, std::string_view word);

// For an option or action that people expect of the command `path`, and that another command has. Empty for other words.
std::string point_to_other_command(std::string_view path, std::string_view word);

// CLI11 reports a bad value only as text, in its own notation. A message of another form is returned unchanged.
std::string explain_parser_error(const CommandSyntax& command, std::string_view message);

}  // namespace moldau::cli
