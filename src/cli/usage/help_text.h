// The text of --help. tools/packager/command_tree.py reads it for the man page and the command reference.
#pragma once
#include <string>
#include <string_view>

#include "cli/usage/syntax.h"

namespace moldau::cli {

// `path` is the whole command, as in "moldau topic create".
std::string help_text(std::string_view path, const CommandSyntax& command);

}  // namespace moldau::cli
