// `moldau metadata backup | restore` and `moldau quorum recover`, which need a node's files.
#pragma once
#include "cli/client_command.h"

namespace moldau::cmd {

cli::ClientCommand metadata_command();
// Adds `recover` to the command `quorum`, and returns other commands unchanged.
cli::ClientCommand with_quorum_recover(cli::ClientCommand command);

}  // namespace moldau::cmd
