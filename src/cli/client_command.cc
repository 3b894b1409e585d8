#include "cli/client_command.h"

#include <algorithm>
#include <ostream>

#include "base/escape.h"
#include "cli/commands.h"
#include "cli/endpoints.h"

namespace moldau::cli {
namespace {

constexpr ClientCommand kCommands[] = {
    {"topic", "create, list, describe, alter and delete topics", add_topic_actions},
    {"config", "show and change the configuration of topics, brokers and groups", add_config_actions},
    {"group", "consumer groups: their members, offsets and lag", add_group_actions},
    {"produce", "send lines of standard input to a topic", add_produce_action},
    {"consume", "print the records of topics", add_consume_action},
    {"cluster", "the cluster, its brokers and what they serve", add_cluster_actions},
    {"reassign", "move replicas to other brokers", add_reassign_actions},
    {"features", "levels of the cluster's features: describe | upgrade | downgrade | disable",
     add_feature_actions},
    {"controller", "what the active controller does", add_controller_actions},
};

}  // namespace

std::span<const ClientCommand> client_commands() {
  return kCommands;
}

const ClientCommand* find_client_command(std::string_view name) {
  const auto at = std::ranges::find(kCommands, name, &ClientCommand::name);
  return at == std::end(kCommands) ? nullptr : at;
}

void Session::warn(std::string_view message) {
  out.flush();
  err << command << ": " << escape_controls(message) << '\n';
}

void Session::failed(const Error& error) {
  warn(error.message);
  exit_code = kRefused;
}

int run_client_command(const ClientCommand& command, std::span<const std::string> args,
                       const Surroundings& with) {
  CommandLine line(std::string(command.name), std::string(command.description));
  command.add_actions(line);
  int code = kDone;
  const CommandLine::Chosen* chosen = line.parse(args, with.out, with.err, code);
  if (!chosen) return code;
  auto endpoints = parse_endpoints("--bootstrap-server", chosen->bootstrap_server, 9092);
  auto admin = parse_endpoints("--admin", chosen->admin, 9404);
  for (const auto* given : {&endpoints, &admin}) {
    if (*given) continue;
    with.err << chosen->command << ": " << escape_controls(given->error().message) << '\n';
    return kWrongUse;
  }
  const std::unique_ptr<Wire> wire = with.connect();
  const auto timeout = from_seconds(chosen->timeout_s);
  Cluster cluster(*wire, {std::move(*endpoints), timeout, with.version});
  Session session{.cluster = cluster,
                  .admin = std::move(*admin),
                  .format = chosen->format == "json" ? Format::kJson : Format::kTable,
                  .command = chosen->command,
                  .in = with.in,
                  .out = with.out,
                  .err = with.err,
                  .wall_ms = with.wall_ms,
                  .read_file = with.read_file,
                  .terminal = with.terminal};
  if (auto done = chosen->run(session); !done) {
    session.failed(done.error());
    if (done.error().code == ErrorCode::kInvalidRequest) return kWrongUse;
  }
  return with.out.flush() ? session.exit_code : kRefused;
}

}  // namespace moldau::cli
