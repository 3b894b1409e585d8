// `moldau tier`. It is in this folder because it reads a node's configuration.
#pragma once
#include "cli/client_command.h"
#include "cli/tier/configured_store.h"

namespace moldau::cmd {

cli::ClientCommand tier_command();
cli::ClientCommand backup_command();  // its store has the same keys

// A cli::TierFileReader. Errors and warnings are safe to print.
Result<config::TierOptions> read_tier_file(const cli::TierFile& file, std::vector<std::string>& warnings);

}  // namespace moldau::cmd
