// Accepts spellings that users know from rpk and from Kafka's tools.
#pragma once
#include <string>
#include <vector>

#include "cli/usage/syntax.h"

namespace moldau::cli {

// Returns the arguments as `command` spells them. A word that the command knows itself, an option's value, and everything
// after `--` keep their meaning.
std::vector<std::string> resolve_aliases(const CommandSyntax& command, std::vector<std::string> args);

}  // namespace moldau::cli
