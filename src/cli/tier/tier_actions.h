// `moldau tier check` and `moldau tier describe`.
#pragma once
#include "cli/command_line.h"
#include "cli/tier/configured_store.h"

namespace moldau::cli {

void add_tier_check(CommandLine& line, TierFileReader read);
void add_tier_describe(CommandLine& line);

}  // namespace moldau::cli
