#include "cmd/config_check.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <ctime>
#include <memory>
#include <ostream>

#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/tier/configured_store.h"
#include "cmd/node_console.h"
#include "cmd/read_node_options.h"
#include "cmd/refused_peers.h"
#include "config/ignored_keys.h"
#include "io/posix/posix_file_system.h"
#include "raft/metadata/stored_metadata.h"
#include "server/security/listener_tls.h"

namespace moldau::cmd {
namespace {

std::string count_of(size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

// Reads the store's trusted certificates, and sends no request.
Status check_tier_store(const server::NodeOptions& options) {
  if (!options.is_broker || !config::is_tiering_enabled(options.given)) return {};
  TRY_ASSIGN(const config::TierOptions tier, config::read_tier_options(options.given));
  TRY(cli::ConfiguredStore::open(tier.store));
  return {};
}

// The dynamic values come from the node's copy of the metadata log. A node that has never run has none.
std::vector<std::string> check_with_metadata(const server::NodeOptions& options, io::FileSystem& files) {
  StoredMetadata stored =
      read_stored_metadata(files, options.metadata_log_dir).value_or(StoredMetadata{.has_records = true});
  std::vector<std::string> warnings = config::ignored_key_warnings(
      options.given, stored.node_configs[std::to_string(options.node_id.value)], stored.node_configs[""],
      {options.node_id, options.is_broker, options.is_controller});
  if (stored.has_records && stored.features.empty())
    warnings.emplace_back(
        "the metadata log cannot be read, so it is unknown whether dynamic values override this file");
  std::ranges::move(find_refused_peers(options, stored), std::back_inserter(warnings));
  return warnings;
}

int check_config(NodeConfiguration configuration, cli::Format format, std::ostream& out, std::ostream& err) {
  for (char** variable = environ; *variable != nullptr; ++variable)
    configuration.environment.emplace_back(*variable);
  server::CheckedOptions checked = check_node_configuration(configuration);
  if (checked.errors.empty()) {
    io::PosixFileSystem files;
    server::StoreFindings found =
        server::check_stores(checked.options, files, std::time(nullptr) * WallMs{1000});
    checked.errors = std::move(found.errors);
    if (const Status opened = check_tier_store(checked.options); !opened)
      checked.errors.push_back(escape_controls(opened.error().message));
    if (const auto serde = open_console_serde(checked.options, nullptr); !serde)
      checked.errors.push_back(escape_controls(serde.error().message));
    for (std::string& warning : found.warnings) checked.options.warnings.push_back(std::move(warning));
    for (std::string& warning : check_with_metadata(checked.options, files))
      checked.options.warnings.push_back(std::move(warning));
  }
  const std::vector<std::string>& errors = checked.errors;
  const std::vector<std::string>& warnings = checked.options.warnings;
  const std::string file = escape_controls(configuration.file);
  if (format == cli::Format::kJson) {
    const cli::Description result{
        {{"file", configuration.file}, {"valid", errors.empty()}, {"errors", errors}, {"warnings", warnings}},
        {}};
    cli::print(out, format, result);
  } else {
    for (const std::string& error : errors) out << "error: " << error << '\n';
    for (const std::string& warning : warnings) out << "warning: " << warning << '\n';
    if (errors.empty())
      out << file << " is valid" << (warnings.empty() ? "" : ", with " + count_of(warnings.size(), "warning"))
          << '\n';
  }
  if (errors.empty()) return cli::kDone;
  out.flush();
  err << "moldau config check: a node would not start with " << file << ": "
      << count_of(errors.size(), "error") << '\n';
  return cli::kRefused;
}

void add_config_actions_with_check(cli::CommandLine& line) {
  cli::add_config_actions(line);
  auto configuration = std::make_shared<NodeConfiguration>();
  CLI::App& app = line.add_local(
      "check", "check a node's configuration file without starting the node; exit code 1 if invalid",
      [configuration](cli::Format format, std::ostream& out, std::ostream& err) {
        return check_config(*configuration, format, out, err);
      });
  // An empty name, as from an unset shell variable, would check the defaults of a single node.
  app.add_option("FILE", configuration->file, "a Kafka server.properties file")
      ->required()
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
  app.add_option("--override", configuration->overrides, "key=value that overrides the file; may be repeated")
      ->allow_extra_args(false);
  app.add_flag("--container", configuration->in_container, "the node runs in the image, or with this option");
}

}  // namespace

cli::ClientCommand with_config_check(cli::ClientCommand command) {
  if (command.add_actions == cli::add_config_actions) command.add_actions = add_config_actions_with_check;
  return command;
}

}  // namespace moldau::cmd
