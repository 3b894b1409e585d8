// moldau apply: adds what a file declares to a cluster. moldau export: prints such a file.
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand apply_command();
ClientCommand export_command();

}  // namespace moldau::cli
