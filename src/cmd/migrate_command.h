// `moldau migrate`, given the checks that `moldau start` makes of a node's configuration and metadata log.
#pragma once
#include "cli/client_command.h"

namespace moldau::cmd {

cli::ClientCommand migrate_command();

}  // namespace moldau::cmd
