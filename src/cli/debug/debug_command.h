// moldau debug bundle: prints what a bug report needs, without secrets or records.
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand debug_command();

}  // namespace moldau::cli
