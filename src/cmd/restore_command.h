// `moldau topic restore`. It is in this folder because it reads a node's configuration.
#pragma once
#include "cli/commands.h"
#include "cli/restore/restore_action.h"
#include "cli/trim/trim_action.h"
#include "cmd/tier_command.h"

namespace moldau::cmd {

// If `command` is `moldau topic`, returns it with the action `restore` added. Otherwise returns `command`.
inline cli::ClientCommand with_topic_restore(cli::ClientCommand command) {
  if (command.name != "topic") return command;
  command.add_actions = [](cli::CommandLine& line) {
    cli::add_topic_actions(line);
    cli::add_trim_action(line);
    cli::add_restore_action(line, read_tier_file);
  };
  return command;
}

}  // namespace moldau::cmd
