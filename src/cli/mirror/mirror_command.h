// moldau mirror: copies topics from another cluster, with their offsets (docs/deploy/mirror.md).
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand mirror_command();

}  // namespace moldau::cli
