// `moldau schema`: checks schema files, and lists, registers, deletes, exports and imports the schemas of a registry.
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand schema_command();

}  // namespace moldau::cli
