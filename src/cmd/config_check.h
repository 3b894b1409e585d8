// `moldau config check`: reads a configuration file as `moldau start` does, and reports its errors and warnings.
// It is in this folder because it needs the node's configuration code, which the client commands may not include.
#pragma once
#include "cli/client_command.h"

namespace moldau::cmd {

// If `command` is `moldau config`, returns it with the action `check` added. Otherwise returns `command`.
cli::ClientCommand with_config_check(cli::ClientCommand command);

}  // namespace moldau::cmd
