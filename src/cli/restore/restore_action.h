// `moldau topic restore`: brings a tiered topic back from the bucket alone.
#pragma once
#include "cli/command_line.h"
#include "cli/tier/configured_store.h"

namespace moldau::cli {

void add_restore_action(CommandLine& line, TierFileReader read_file);

}  // namespace moldau::cli
