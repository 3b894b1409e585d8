// The actions of `moldau schema` that have files of their own.
#pragma once
#include "cli/command_line.h"

namespace moldau::cli {

void add_schema_check(CommandLine& line);
void add_schema_transfers(CommandLine& line);  // export and import

// --compatibility; `level` gets the registry's spelling.
CLI::Option* add_level_option(CLI::App& app, std::string& level, const std::string& description);

}  // namespace moldau::cli
