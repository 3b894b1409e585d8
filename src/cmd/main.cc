// moldau: the one program. Picks the command; no logic.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <new>
#include <optional>

#include "cli/apply/apply_command.h"
#include "cli/console_command.h"
#include "cli/debug/debug_command.h"
#include "cli/mirror/mirror_command.h"
#include "cli/operate/all_commands.h"
#include "cli/playground/command.h"
#include "cli/playground/fault_file.h"
#include "cli/protocol_command.h"
#include "cli/registry/schema_command.h"
#include "cli/run/run_command.h"
#include "cli/security/security_commands.h"
#include "cli/shell/shell_commands.h"
#include "cli/txn/txn_command.h"
#include "cmd/client.h"
#include "cmd/config_check.h"
#include "cmd/machine_options.h"
#include "cmd/migrate_command.h"
#include "cmd/recovery_commands.h"
#include "cmd/restore_command.h"
#include "cmd/standard_output.h"
#include "cmd/start_command.h"
#include "cmd/storage_command.h"
#include "cmd/tier_command.h"
#include "cmd/version.h"
#include "security/sasl/driver/jvm_settings.h"

// Null in a build without mimalloc.
extern "C" [[gnu::weak]] void mi_register_error(void (*handler)(int, void*), void* argument);

namespace moldau {
namespace {

// A command that parses its own arguments.
struct Subcommand {
  std::string_view name, description;
  std::function<int(std::span<const std::string>)> run;
  std::function<cli::CommandSyntax()> syntax;
};

std::vector<Subcommand> subcommands(const std::vector<std::string_view>& environment,
                                    const std::function<cli::CommandSyntax()>& program) {
  using Args = std::span<const std::string>;
  std::vector<Subcommand> all;
  std::vector<cli::ClientCommand> clients(cli::all_commands().begin(), cli::all_commands().end());
  clients.push_back(cli::txn_command());
  clients.push_back(cli::schema_command());
  clients.push_back(cli::acl_command());
  clients.push_back(cli::user_command());
  clients.push_back(cmd::migrate_command());
  clients.push_back(cli::mirror_command());
  clients.push_back(cmd::metadata_command());
  clients.push_back(cmd::tier_command());
  clients.push_back(cmd::backup_command());
  clients.push_back(cli::apply_command());
  clients.push_back(cli::export_command());
  clients.push_back(cli::debug_command());
  clients.push_back(cli::console_command());
  std::ranges::transform(clients, clients.begin(), cmd::with_quorum_recover);
  std::ranges::transform(clients, clients.begin(), cmd::with_topic_restore);
  for (const cli::ClientCommand& command : clients)
    all.push_back({command.name, command.description,
                   [command](Args args) { return cmd::run_client(cmd::with_config_check(command), args); },
                   [command] { return cli::syntax_of(cmd::with_config_check(command)); }});
  all.push_back({"context", cli::kContextDescription,
                 [](Args args) { return cli::run_context_command(args, std::cout, std::cerr); },
                 cli::context_syntax});
  all.push_back({"run", cli::test_run::kDescription,
                 [](Args args) { return cli::test_run::run_command(args, std::cout, std::cerr); },
                 cli::test_run::syntax});
  all.push_back({"playground", cli::playground::kDescription,
                 [](Args args) { return cli::playground::run_command(args, std::cout, std::cerr); },
                 cli::playground::syntax});
  all.push_back({"storage", "format and inspect directories, and find damage in logs",
                 [&environment](Args args) {
                   cmd::hide_new_files_from_others();
                   return cmd::run_storage(args, environment);
                 },
                 cmd::storage_syntax});
  all.push_back({"protocol", "convert protocol messages between hex and JSON",
                 [](Args args) { return cli::run_protocol_command(args, std::cin, std::cout, std::cerr); },
                 cli::protocol_syntax});
  all.push_back(
      {"completion", cli::kCompletionDescription,
       [program](Args args) { return cli::run_completion_command(args, program, std::cout, std::cerr); },
       cli::completion_syntax});
  return all;
}

// The section of `moldau --help` that lists a command.
const char* heading_of(std::string_view command) {
  const auto is_in = [command](std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, command) != names.end();
  };
  if (is_in({"start", "run", "playground", "storage"})) return "Run nodes";
  if (is_in({"topic", "config", "group", "produce", "consume", "txn", "schema"}))
    return "Work with topics and records";
  if (is_in({"acl", "user", "quota"})) return "Control access";
  if (is_in({"context", "protocol", "completion", "version"})) return "Other commands";
  return "Operate a cluster";
}

cli::CommandSyntax program_syntax(const CLI::App& app, const std::vector<Subcommand>& commands) {
  cli::CommandSyntax root = cli::syntax_of(app);
  for (cli::CommandSyntax& listed : root.subcommands) {
    const auto command = std::ranges::find(commands, listed.name, &Subcommand::name);
    if (command == commands.end()) continue;
    listed = command->syntax();
    listed.name = command->name;
    listed.description = command->description;
  }
  return root;
}

// `node` is set if the command is to start a node; main() does that once std::cout is restored.
int run_command(int argc, char** argv, std::optional<cmd::StartCommand>& node) {
  CLI::App app("Moldau: a streaming broker and controller that speaks Apache Kafka's protocol", "moldau");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string(cmd::kVersion))->description("print the version number");

  cmd::StartCommand start;
  for (char** variable = environ; *variable; ++variable) start.environment.emplace_back(*variable);
  CLI::App* start_app = app.add_subcommand(
      "start",
      "run a node; without a file, run a broker and controller on 127.0.0.1:9092 with its data in ./data");
  start_app->add_option("FILE", start.file, "a Kafka server.properties file");
  start_app->add_option("--override", start.overrides, "key=value that overrides the file; may be repeated")
      ->allow_extra_args(false);
  start_app
      ->add_option("--log-format", start.log_format,
                   "format of the node's output; overrides moldau.log.format")
      ->check(CLI::IsMember({"text", "json"}));
  start_app->add_flag(
      "--container", start.in_container,
      "as in the image: by default, private networks need no login and the admin port listens on all "
      "addresses; the node prints Kafka's ready lines");
  start_app->add_option(cli::playground::kFaultsOption, start.faults_folder)->group("");

  std::vector<Subcommand> commands;
  commands = subcommands(start.environment, [&] { return program_syntax(app, commands); });
  for (const Subcommand& command : commands) {
    CLI::App* sub = app.add_subcommand(std::string(command.name), std::string(command.description));
    sub->set_help_flag();  // its own, and its actions', are the command's
    sub->prefix_command();
  }
  CLI::App* version_app = app.add_subcommand("version", "print the version");
  const CLI::Option* verbose =
      version_app->add_flag("-v,--verbose")->description("also print the commit of this build");

  for (CLI::App* sub : app.get_subcommands([](CLI::App*) { return true; }))
    sub->group(heading_of(sub->get_name()));
  const std::vector<std::string> args(argv + std::min(argc, 1), argv + argc);
  // The words from "--" on go to the command unchanged. This parser would drop the dashes.
  const bool has_own_parser =
      !args.empty() && std::ranges::find(commands, args[0], &Subcommand::name) != commands.end();
  const auto dashes = has_own_parser ? std::ranges::find(args, "--") : args.end();
  if (const auto code = cli::parse_arguments(app, {args.begin(), dashes}, std::cout, std::cerr)) return *code;
  if (*start_app) node = start;
  if (*version_app) std::cout << "moldau " << cmd::kVersion << '\n';
  if (*verbose) std::cout << "commit " << cmd::source_commit() << '\n';
  for (const Subcommand& command : commands) {
    const CLI::App* sub = app.get_subcommand(std::string(command.name));
    if (!*sub) continue;
    std::vector<std::string> words = sub->remaining();
    words.insert(words.end(), dashes, args.end());
    return command.run(words);
  }
  return 0;
}

// mimalloc calls no new-handler: it would abort without a message.
void exit_when_out_of_memory() {
  std::set_new_handler([] {
    (void)std::fputs("error: out of memory. Is the input larger than you meant it to be?\n", stderr);
    std::_Exit(1);
  });
  const auto on_error = [](int error, void* /*argument*/) {
    if (error == ENOMEM) std::get_new_handler()();
  };
  if (mi_register_error) mi_register_error(on_error, nullptr);
}

}  // namespace
}  // namespace moldau

int main(int argc, char** argv) {
  using namespace moldau;
  // A node keeps running when its output fails. Every other command must report that.
  const bool is_start = argc > 1 && std::string_view(argv[1]) == "start";
  cmd::occupy_closed_standard_streams(is_start);
  sasl::export_kerberos_config();
  if (!is_start) std::ios::sync_with_stdio(false);
  if (!is_start) exit_when_out_of_memory();
  std::optional<cmd::StartCommand> node;
  int code = 0;
  {
    cmd::StandardOutput output;
    code = output.finish(run_command(argc, argv, node));
  }
  return node ? cmd::run_start(*node) : code;
}
