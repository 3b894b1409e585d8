// `moldau schema check`: says whether a schema file is valid, and compatible with older versions of it.
#pragma once
#include "cli/client_command.h"

namespace moldau::cmd {

cli::ClientCommand schema_command();

}  // namespace moldau::cmd
