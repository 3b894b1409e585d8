// moldau migrate check: lists what blocks the move of a running Kafka cluster to Moldau.
#pragma once
#include <functional>
#include <string>

#include "cli/command_line.h"
#include "cli/migrate/read_cluster.h"

namespace moldau::cli {

// The checks of `moldau start`. They come from the caller, because client commands may not include the node's code.
struct StartChecks {
  SettingsCheck check_settings;
  std::function<NodeFacts(const std::string& file)> read_node;
};

void add_migrate_actions(CommandLine& line, StartChecks checks);

}  // namespace moldau::cli
