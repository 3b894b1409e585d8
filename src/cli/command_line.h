// CommandLine: one client command (`moldau topic`) with its actions (`create`, `list`, …), each with the options that all
// have in common.
#pragma once
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/session.h"
#include "cli/usage/syntax.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace moldau::cli {

CommandSyntax syntax_of(const CLI::App& app);

// Returns an exit code if the command must not run: after --help, or after a usage error.
std::optional<int> parse_arguments(CLI::App& app, std::span<const std::string> args, std::ostream& out,
                                   std::ostream& err);

// An option for a number of seconds, or a duration such as 1h30m, from `min` seconds to one day.
CLI::Option* add_seconds_option(CLI::App& app, const std::string& name, double& seconds, double min,
                                const std::string& description);
// Lets an option that counts units of `unit_ms` also take a duration such as 1h30m.
CLI::Option* accept_duration(CLI::Option* option, int64_t unit_ms);
// An option for a positive number of bytes, or a size such as 50MB.
void add_size_option(CLI::App& app, const std::string& name, int64_t& bytes, const std::string& description);

// "key=value". Error: a sentence with the option's name.
Result<std::pair<std::string_view, std::string_view>> split_pair(std::string_view option,
                                                                 std::string_view text);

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
