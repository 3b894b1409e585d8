// Completion scripts: they offer commands, options, and the values of options that have a fixed set; otherwise file names.
#pragma once
#include <string>

#include "cli/command_line.h"

namespace moldau::cli {

std::string bash_completion(const CommandSyntax& root);
std::string zsh_completion(const CommandSyntax& root);  // works from $fpath and with `source`
std::string fish_completion(const CommandSyntax& root);

}  // namespace moldau::cli
