// moldau console: prints the link to a broker's web console.
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand console_command();

}  // namespace moldau::cli
