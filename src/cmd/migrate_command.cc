#include "cmd/migrate_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>

#include "cli/migrate/migrate_actions.h"
#include "cmd/read_node_options.h"
#include "cmd/refused_peers.h"
#include "config/value.h"
#include "io/posix/posix_file_system.h"
#include "raft/metadata/stored_metadata.h"
#include "server/options/access_options.h"
#include "server/security/listener_tls.h"

namespace moldau::cmd {
namespace {

cli::ConfigProblems problems_of(const server::CheckedOptions& checked) {
  cli::ConfigProblems problems{checked.errors, checked.options.warnings};
  // Moldau would start, as it does not know the key, but ZooKeeper would no longer get the metadata.
  const auto migrating = checked.options.given.find("zookeeper.metadata.migration.enable");
  if (migrating != checked.options.given.end() && config::parse_boolean(migrating->second) == true)
    problems.errors.emplace_back(
        "zookeeper.metadata.migration.enable=true: finalize the migration from ZooKeeper first");
  return problems;
}

cli::ConfigProblems check_running_settings(config::Properties settings) {
  const server::CheckedOptions checked = server::check_described_options(std::move(settings));
  cli::ConfigProblems problems = problems_of(checked);
  for (const auto& [key, value] : checked.options.given) {
    const bool is_sasl_class = key.contains("sasl.") && key.ends_with(".class") && !value.empty();
    if (is_sasl_class && !value.starts_with("org.apache.kafka."))
      problems.errors.push_back(fmt::format("{}={}: Moldau cannot load Java classes.", key, value));
  }
  if (checked.errors.empty() && !server::open_listeners(checked.options).empty())
    problems.warnings.push_back(fmt::format(
        "without a login, Moldau outside a container accepts {}. moldau.trusted.networks allows others. With "
        "--config, this check names the connected machines that would be refused.",
        server::peer_trust(checked.options).text()));
  return problems;
}

cli::NodeFacts read_node_facts(const std::string& file) {
  NodeConfiguration configuration{.file = file};
  for (char** variable = environ; *variable != nullptr; ++variable)
    configuration.environment.emplace_back(*variable);
  const server::CheckedOptions checked = check_node_configuration(configuration);
  cli::NodeFacts node{file, problems_of(checked), checked.options.metadata_log_dir};
  if (node.metadata_log_dir.empty()) return node;
  io::PosixFileSystem files;
  if (node.config.errors.empty()) {
    server::StoreFindings found =
        server::check_stores(checked.options, files, std::time(nullptr) * WallMs{1000});
    node.config.errors = std::move(found.errors);
    for (std::string& warning : found.warnings) node.config.warnings.push_back(std::move(warning));
  }
  const auto stored = read_stored_metadata(files, node.metadata_log_dir);
  if (stored)
    node.has_metadata_log = !stored->features.empty();
  else
    node.unsupported_record = stored.error().message;
  if (checked.errors.empty())
    std::ranges::move(find_refused_peers(checked.options, stored.value_or(StoredMetadata())),
                      std::back_inserter(node.config.errors));
  return node;
}

void add_migrate_actions_with_checks(cli::CommandLine& line) {
  cli::add_migrate_actions(line, {check_running_settings, read_node_facts});
}

}  // namespace

cli::ClientCommand migrate_command() {
  return {"migrate", "check that a Kafka cluster can move to Moldau", add_migrate_actions_with_checks};
}

}  // namespace moldau::cmd
