// CommandLine: one client command (`moldau topic`) with its actions (`create`, `list`, …), each with the options that all
// have in common.
#pragma once
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/session.h"

namespace CLI {
class App;
}

namespace moldau::cli {

// What a shell needs to complete a command.
struct CommandSyntax {
  struct Option {
    std::vector<std::string> names;  // with their dashes
    std::string description;
    bool takes_value = false;
    std::vector<std::string> choices;
  };
  std::string name, description;
  std::vector<Option> options;
  std::vector<std::string> first_argument_choices;
  std::vector<CommandSyntax> subcommands;
};
CommandSyntax syntax_of(const CLI::App& app);

// Returns an exit code if the command must not run: after --help, or after a usage error.
std::optional<int> parse_arguments(CLI::App& app, std::span<const std::string> args, std::ostream& out,
                                   std::ostream& err);

// An option for a number of seconds from `min` to one day.
void add_seconds_option(CLI::App& app, const std::string& name, double& seconds, double min,
                        const std::string& description);

// An action that needs no cluster. Returns the exit code.
using LocalAction = std::function<int(Format format, std::ostream& out, std::ostream& err)>;

class CommandLine {
 public:
  CommandLine(std::string name, std::string description);
  ~CommandLine();

  // Another action; add its options to what is returned.
  CLI::App& add(const std::string& action, const std::string& description, Action run);
  // One that asks the admin ports of nodes.
  CLI::App& add_admin(const std::string& action, const std::string& description, Action run);
  // One that connects to nothing. Of the common options, it has only --format.
  CLI::App& add_local(const std::string& action, const std::string& description, LocalAction run);
  // The command has no actions, but does something itself.
  CLI::App& only(Action run);

  struct Chosen {
    Action run;
    LocalAction run_local;  // if set, instead of `run`
    std::string command, bootstrap_server = "localhost:9092", admin = "localhost:9404", format = "table";
    double timeout_s = 15;
    std::string context, command_config;
    bool has_bootstrap_server = false, has_admin = false;  // given as flags
  };
  // nullptr after --help or a wrong use; the exit code is in `code` then.
  const Chosen* parse(std::span<const std::string> args, std::ostream& out, std::ostream& err, int& code);
  CommandSyntax syntax() const { return syntax_of(*app_); }

 private:
  void add_brokers(CLI::App& app);
  void add_format(CLI::App& app);
  void add_common(CLI::App& app, Action run);

  std::unique_ptr<CLI::App> app_;
  Chosen chosen_;
};

}  // namespace moldau::cli
