// Every command that talks to a cluster: those of cli/, and the operator's commands of this folder.
#pragma once
#include <span>

#include "cli/client_command.h"

namespace moldau::cli {

std::span<const ClientCommand> all_commands();

}  // namespace moldau::cli
