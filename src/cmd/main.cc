// moldau: the one program. Picks the command; no logic.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <iostream>
#include <optional>

#include "base/escape.h"
#include "cli/operate/all_commands.h"
#include "cli/playground/command.h"
#include "cli/protocol_command.h"
#include "cmd/client.h"
#include "cmd/standard_output.h"
#include "cmd/start_command.h"
#include "cmd/storage_command.h"
#include "cmd/version.h"

namespace moldau {
namespace {

// `node` is set if the command is to start a node; main() does that once std::cout is restored.
int run_command(int argc, char** argv, std::optional<cmd::StartCommand>& node) {
  CLI::App app("Moldau: a streaming broker and controller that speaks Apache Kafka's protocol", "moldau");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string(cmd::kVersion));

  cmd::StartCommand start;
  for (char** variable = environ; *variable; ++variable) start.environment.emplace_back(*variable);
  CLI::App* start_app = app.add_subcommand(
      "start", "run a node; without a file: one node for both roles on 127.0.0.1:9092, data in ./data");
  start_app->add_option("file", start.file, "a Kafka server.properties");
  start_app
      ->add_option("--override", start.overrides,
                   "key=value, over what the file says; may be given several times")
      ->allow_extra_args(false);
  start_app
      ->add_option("--log-format", start.log_format,
                   "format of the node's output; overrides moldau.log.format")
      ->check(CLI::IsMember({"text", "json"}));

  for (const cli::ClientCommand& command : cli::all_commands()) {
    CLI::App* sub = app.add_subcommand(std::string(command.name), std::string(command.description));
    sub->set_help_flag();  // its own, and its actions', are the command's
    sub->prefix_command();
  }
  CLI::App* playground_app = app.add_subcommand("playground", std::string(cli::playground::kDescription));
  playground_app->set_help_flag();
  playground_app->prefix_command();
  CLI::App* storage_app = app.add_subcommand("storage",
                                             "a node's directories before it runs: format | info | "
                                             "random-uuid | version-mapping | feature-dependencies");
  storage_app->set_help_flag();
  storage_app->prefix_command();
  CLI::App* version_app = app.add_subcommand("version", "print the version");

  CLI::App* protocol_app =
      app.add_subcommand("protocol", "turn messages between hex and JSON: decode | encode | list");
  protocol_app->set_help_flag();
  protocol_app->prefix_command();

  const auto is_named = [&](const CLI::App* command) { return command->check_name(argv[1]); };
  if (argc > 1 && argv[1][0] != '-' && app.get_subcommands(is_named).empty()) {
    std::cerr << "there is no command " << escape_controls(argv[1]) << "; moldau --help lists them\n";
    return 2;
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (*start_app) node = start;
  if (*playground_app) return cli::playground::run_command(playground_app->remaining(), std::cout, std::cerr);
  if (*storage_app) return cmd::run_storage(storage_app->remaining(), start.environment);
  if (*protocol_app)
    return cli::run_protocol_command(protocol_app->remaining(), std::cin, std::cout, std::cerr);
  if (*version_app) std::cout << "moldau " << cmd::kVersion << '\n';
  for (const cli::ClientCommand& command : cli::all_commands()) {
    const CLI::App* sub = app.get_subcommand(std::string(command.name));
    if (*sub) return cmd::run_client(command, sub->remaining());
  }
  return 0;
}

}  // namespace
}  // namespace moldau

int main(int argc, char** argv) {
  using namespace moldau;
  // A node keeps running when its output fails. Every other command must report that.
  const bool is_start = argc > 1 && std::string_view(argv[1]) == "start";
  cmd::occupy_closed_standard_streams(is_start);
  if (!is_start) std::ios::sync_with_stdio(false);
  std::optional<cmd::StartCommand> node;
  int code = 0;
  {
    cmd::StandardOutput output;
    code = output.finish(run_command(argc, argv, node));
  }
  return node ? cmd::run_start(*node) : code;
}
