// `moldau storage format | info | random-uuid`, with the flags of kafka-storage.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command_line.h"

namespace moldau::cmd {

// Returns the process's exit code.
int run_storage(std::span<const std::string> args, const std::vector<std::string_view>& environment);
cli::CommandSyntax storage_syntax();

}  // namespace moldau::cmd
