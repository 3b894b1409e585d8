#include "cmd/tier_command.h"

#include <unistd.h>

#include "cli/backup/backup_actions.h"
#include "cli/tier/tier_actions.h"
#include "cmd/read_node_options.h"

namespace moldau::cmd {

Result<config::TierOptions> read_tier_file(const cli::TierFile& file, std::vector<std::string>& warnings) {
  NodeConfiguration configuration{file.path, file.overrides};
  for (char** variable = environ; *variable != nullptr; ++variable)
    configuration.environment.emplace_back(*variable);
  return read_tier_configuration(configuration, warnings);
}

cli::ClientCommand backup_command() {
  // A broker's variables would name the store of its tiered storage.
  constexpr cli::TierFileReader kReadFile = [](const cli::TierFile& file,
                                               std::vector<std::string>& warnings) {
    return read_tier_configuration({file.path, file.overrides}, warnings);
  };
  return {"backup", "back a running cluster up, and restore it to a point in time",
          [](cli::CommandLine& line) {
            cli::add_backup_run(line, kReadFile);
            cli::add_backup_views(line, kReadFile);
            cli::add_backup_restores(line, kReadFile);
          }};
}

cli::ClientCommand tier_command() {
  return {"tier", "check the store of tiered storage, and describe tiered topics",
          [](cli::CommandLine& line) {
            cli::add_tier_check(line, read_tier_file);
            cli::add_tier_describe(line);
          }};
}

}  // namespace moldau::cmd
