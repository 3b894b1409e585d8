// The commands that talk to a cluster, any cluster that speaks the Kafka protocol: moldau topic, config, group, produce,
// consume, cluster, reassign, features; and `moldau controller`, which asks the admin ports of Moldau's nodes. Exit codes: 0 done, 1 refused or not reached, with a sentence on standard error, 2 wrong use.
#pragma once
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/time.h"
#include "cli/client_names.h"
#include "cli/context/context_file.h"
#include "client/wire.h"
#include "config/properties.h"

namespace moldau::cli {

class CommandLine;
struct CommandSyntax;

struct ClientCommand {
  std::string_view name, description;
  void (*add_actions)(CommandLine& line);
};
std::span<const ClientCommand> client_commands();
const ClientCommand* find_client_command(std::string_view name);  // null: none
CommandSyntax syntax_of(const ClientCommand& command);

struct Surroundings {
  // Called once, and only when a broker is needed, with the properties of --command-config.
  std::function<Result<std::unique_ptr<Wire>>(const config::Properties&)> connect;
  std::function<WallMs()> wall_ms;
  std::function<Result<std::string>(const std::string& path)> read_file;  // whole
  std::string version;                                                    // of this program; brokers are told
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool terminal = false;     // out is one: views that repeat may clear it
  bool interactive = false;  // in and err are terminals
  // The context with this name, or the default one for an empty name.
  std::function<Result<std::optional<Context>>(const std::string& name)> select_context;
  // From this call on, a stop signal makes the result return true and does not end the process.
  std::function<std::function<bool()>()> catch_stop_signals;
  std::function<Result<config::Properties>(const config::Properties&)> resolve_providers;
  std::function<bool(const std::function<bool()>& stop)> await_reader{};  // see Session
};

int run_client_command(const ClientCommand& command, std::span<const std::string> args,
                       const Surroundings& with);

}  // namespace moldau::cli
