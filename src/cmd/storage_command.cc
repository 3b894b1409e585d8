#include "cmd/storage_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>

#include "base/escape.h"
#include "cli/storage/storage_actions.h"
#include "cmd/client.h"
#include "cmd/read_node_options.h"
#include "config/value.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/posix_sources.h"
#include "raft/metadata/suggested_command.h"
#include "server/format/format_storage.h"
#include "server/format/release_levels.h"

namespace moldau::cmd {
namespace {

struct Given {
  std::string config, cluster_id, release, initial_controllers;
  std::vector<std::string> features, scram, overrides;
  bool ignore_formatted = false, standalone = false, no_initial_controllers = false;
};

int refuse(const std::string& sentence) {
  std::cerr << escape_controls(sentence) << '\n';
  return 1;
}

// Reads the configuration as `moldau start` does, and prints the same warnings or error.
std::optional<server::NodeOptions> read_configuration(const Given& given,
                                                      const std::vector<std::string_view>& environment) {
  auto options = read_node_options({given.config, given.overrides, environment});
  if (!options) {
    std::cerr << options.error().message << '\n';
    return std::nullopt;
  }
  for (const std::string& warning : options->warnings) std::cerr << "warning: " << warning << '\n';
  return std::move(*options);
}

Result<server::FormatRequest> format_request(const Given& given) {
  server::FormatRequest request{given.cluster_id};
  request.release = given.release;
  request.scram = given.scram;
  request.ignore_formatted = given.ignore_formatted;
  const int ways = given.standalone + given.no_initial_controllers + !given.initial_controllers.empty();
  if (ways > 1)
    return fail(ErrorCode::kInvalidConfig,
                "give one of --standalone, --initial-controllers and --no-initial-controllers");
  for (const std::string& feature : given.features) {
    const size_t equals = feature.find('=');
    const auto level =
        equals == std::string::npos ? std::nullopt : config::parse_integer(feature.substr(equals + 1));
    if (!level || *level < 0 || *level > std::numeric_limits<int16_t>::max())
      return fail(ErrorCode::kInvalidConfig, "--feature " + feature + ": expected NAME=LEVEL");
    request.features[feature.substr(0, equals)] = static_cast<int16_t>(*level);
  }
  if (given.standalone) request.first_voters = server::FirstVoters::kSelf;
  if (given.no_initial_controllers) request.first_voters = server::FirstVoters::kNone;
  if (given.initial_controllers.empty()) return request;
  request.first_voters = server::FirstVoters::kNamed;
  TRY_ASSIGN(request.named, server::parse_initial_controllers(given.initial_controllers));
  return request;
}

int format(const Given& given, const std::vector<std::string_view>& environment) {
  const auto options = read_configuration(given, environment);
  if (!options) return 1;
  io::PosixFileSystem files;
  io::PosixRandom random;
  auto request = format_request(given);
  if (!request) return refuse(request.error().message);
  if (given.cluster_id.empty()) request->cluster_id = options->cluster_id.value_or("");
  const auto level = server::choose_metadata_version(*request);
  if (!level) return refuse(level.error().message);
  const auto formatted =
      server::format_storage(files, random, *options, *request, io::PosixClock().wall_ms());
  if (!formatted) return refuse(with_config_arguments(formatted.error().message, options->config_arguments));
  if (formatted->empty()) std::cout << "All of the log directories are already formatted.\n";
  for (const std::string& directory : *formatted)
    std::cout << fmt::format("Formatting {} directory {} with metadata.version {}.\n",
                             directory == options->metadata_log_dir ? "metadata" : "data",
                             escape_controls(directory), *level);
  const bool wrote_bootstrap =
      options->is_controller && std::ranges::find(*formatted, options->metadata_log_dir) != formatted->end();
  if (!given.scram.empty() && !wrote_bootstrap)
    std::cerr << "warning: --add-scram has an effect only when a controller is first formatted. In a running "
                 "cluster, use moldau user set\n";
  return 0;
}

void print_list(const char* what, const std::vector<std::string>& directories) {
  if (directories.empty()) return;
  std::cout << fmt::format("{}:\n", what);
  for (const std::string& directory : directories)
    std::cout << fmt::format("  {}\n", escape_controls(directory));
  std::cout << "\n";
}

int print_lines(const Result<std::vector<std::string>>& lines) {
  if (!lines) return refuse(lines.error().message);
  for (const std::string& line : *lines) std::cout << fmt::format("{}\n", line);
  return 0;
}

int info(const Given& given, const std::vector<std::string_view>& environment) {
  const auto options = read_configuration(given, environment);
  if (!options) return 1;
  io::PosixFileSystem files;
  const server::StorageInfo info = server::describe_storage(files, *options);
  print_list(info.directories.size() == 1 ? "Found log directory" : "Found log directories",
             info.directories);
  if (!info.properties.empty()) {
    std::string text;
    for (const auto& [key, value] : info.properties) text += (text.empty() ? "" : ", ") + key + "=" + value;
    std::cout << fmt::format("Found metadata: {{{}}}\n\n", escape_controls(text));
  }
  print_list(info.problems.size() == 1 ? "Found problem" : "Found problems", info.problems);
  return info.problems.empty() ? 0 : 1;
}

void add_configuration_options(CLI::App& app, Given& given) {
  app.add_option("-c,--config", given.config,
                 "the node's server.properties; '' for a node that is started without a file")
      ->type_name("FILE")
      ->required();
  app.add_option("--override", given.overrides, "key=value, as for moldau start; may be repeated")
      ->allow_extra_args(false);
}

void add_storage_actions(CLI::App& app, Given& given) {
  app.require_subcommand(1);
  CLI::App* format_app = app.add_subcommand("format", "format empty directories for a cluster");
  add_configuration_options(*format_app, given);
  format_app->add_option("-t,--cluster-id", given.cluster_id,
                         "the cluster id, the same on all nodes; random-uuid prints a new one. Optional from "
                         "moldau-1.0-IV0 on, where the first controller generates it");
  format_app->add_flag("-g,--ignore-formatted", given.ignore_formatted,
                       "skip directories that are already formatted");
  format_app->add_option("-r,--release-version", given.release,
                         "the initial metadata.version (default 4.4-IV2); from moldau-1.0-IV0 on, Apache "
                         "Kafka nodes cannot join");
  format_app->add_option("-f,--feature", given.features, "NAME=LEVEL");
  format_app->add_option(
      "-S,--add-scram", given.scram,
      "a first user, as in 'SCRAM-SHA-512=[name=admin,password=secret]'; give the same to all controllers");
  format_app->add_flag("-s,--standalone", given.standalone,
                       "start a dynamic quorum with this controller as its only voter");
  format_app->add_flag("-N,--no-initial-controllers", given.no_initial_controllers,
                       "join a dynamic quorum that other controllers start");
  format_app->add_option(
      "-I,--initial-controllers", given.initial_controllers,
      "start a dynamic quorum with these voters: ID@HOST:PORT:DIRECTORY-ID, separated by commas");
  CLI::App* info_app = app.add_subcommand("info", "show the ids in a node's directories, and any problems");
  add_configuration_options(*info_app, given);
  CLI::App* mapping_app =
      app.add_subcommand("version-mapping", "print the feature levels of a release version");
  mapping_app->add_option("-r,--release-version", given.release, "a metadata.version, such as 4.4-IV2");
  CLI::App* needs_app =
      app.add_subcommand("feature-dependencies", "print the dependencies of feature levels");
  needs_app->add_option("-f,--feature", given.features, "NAME=LEVEL")->required();
  app.add_subcommand("random-uuid", "print an id for a new cluster");
}

}  // namespace

cli::CommandSyntax storage_syntax() {
  CLI::App app;
  Given given;
  add_storage_actions(app, given);
  cli::CommandSyntax syntax = cli::syntax_of(app);
  for (cli::CommandSyntax& action : cli::syntax_of(cli::storage_client_command()).subcommands)
    syntax.subcommands.push_back(std::move(action));
  return syntax;
}

int run_storage(std::span<const std::string> args, const std::vector<std::string_view>& environment) {
  const cli::ClientCommand client = cli::storage_client_command();
  CLI::App app(std::string(client.description), "moldau storage");
  Given given;
  add_storage_actions(app, given);
  const cli::CommandSyntax local = cli::syntax_of(app), remote = cli::syntax_of(client);
  for (const std::string& word : args) {
    if (local.subcommand(word)) break;
    if (remote.subcommand(word)) return run_client(client, args);
  }
  for (const cli::CommandSyntax& action : remote.subcommands)
    app.add_subcommand(action.name, action.description);  // for --help
  if (const auto code = cli::parse_arguments(app, args, std::cout, std::cerr)) return *code;
  if (app.got_subcommand("format")) return format(given, environment);
  if (app.got_subcommand("info")) return info(given, environment);
  if (app.got_subcommand("version-mapping"))
    return print_lines(server::version_mapping(given.release.empty() ? "4.4-IV2" : given.release));
  if (app.got_subcommand("feature-dependencies"))
    return print_lines(server::feature_dependencies(given.features));
  if (app.got_subcommand("random-uuid")) std::cout << fmt::format("{}\n", io::PosixRandom().uuid().text());
  return 0;
}

}  // namespace moldau::cmd
