#include "cli/client_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <istream>
#include <ostream>

#include "base/ascii.h"
#include "base/escape.h"
#include "cli/commands.h"
#include "cli/usage/needed_acls.h"
#include "cli/wait_notices.h"
#include "client/endpoints.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

constexpr ClientCommand kCommands[] = {
    {"topic", "create, list, describe, alter and delete topics", add_topic_actions},
    {"config", "show and change configurations, and check a node's file", add_config_actions},
    {"group", "list, describe and delete consumer groups, and change their offsets", add_group_actions},
    {"produce", "send lines of standard input to a topic", add_produce_action},
    {"consume", "print the records of topics", add_consume_action},
    {"cluster", "set up a secured cluster, describe it and check its health", add_cluster_actions},
    {"reassign", "move replicas to other brokers", add_reassign_actions},
    {"features", "show and change feature levels", add_feature_actions},
    {"controller", "show the active controller's state and operations", add_controller_actions},
};

struct Addresses {
  std::vector<io::Endpoint> brokers, admin;
  std::string command_config;  // the path; empty: none
  std::string schema_registry;
};

// Keeps the file's content in `properties`: it may be a pipe, which can be read only once.
Result<std::unique_ptr<Wire>> connect_with_config(const std::string& path, const Surroundings& with,
                                                  config::Properties& properties) {
  if (path.empty()) return with.connect({});
  TRY_ASSIGN(const std::string bytes, with.read_file(path));
  const auto file = config::read_properties_file(bytes);
  auto wire = file ? with.connect(file->properties) : std::unexpected(file.error());
  if (!wire) return invalid_config(fmt::format("{}: {}", path, wire.error().message));
  properties = file->properties;
  return wire;
}

// Flags win over the context. An address flag without --context names another cluster, so no context applies.
Result<Addresses> choose_addresses(const CommandLine::Chosen& chosen, const Surroundings& with) {
  std::optional<Context> context;
  if (!chosen.context.empty() || (!chosen.has_bootstrap_server && !chosen.has_admin)) {
    TRY_ASSIGN(context, with.select_context(chosen.context));
  }
  Addresses addresses;
  addresses.command_config =
      context && chosen.command_config.empty() ? context->command_config : chosen.command_config;
  if (context) addresses.schema_registry = context->schema_registry;
  const bool from_context = context && !chosen.has_bootstrap_server;
  TRY_ASSIGN(addresses.brokers,
             parse_endpoints("--bootstrap-server",
                             from_context ? context->bootstrap_servers : chosen.bootstrap_server, 9092));
  if (chosen.has_admin || (!context && !chosen.has_bootstrap_server)) {
    TRY_ASSIGN(addresses.admin, parse_endpoints("--admin", chosen.admin, 9404));
  } else if (from_context && !context->admin.empty()) {
    TRY_ASSIGN(addresses.admin, parse_endpoints("--admin", context->admin, 9404));
  }
  return addresses;
}

}  // namespace

std::span<const ClientCommand> client_commands() {
  return kCommands;
}

const ClientCommand* find_client_command(std::string_view name) {
  const auto at = std::ranges::find(kCommands, name, &ClientCommand::name);
  return at == std::end(kCommands) ? nullptr : at;
}

CommandSyntax syntax_of(const ClientCommand& command) {
  CommandLine line(std::string(command.name), std::string(command.description));
  command.add_actions(line);
  return line.syntax();
}

void Session::warn(std::string_view message) {
  out.flush();
  err << command << ": " << escape_controls(message) << '\n';
}

void Session::warn_unresponsive(const std::set<BrokerId>& brokers, std::string_view missing) {
  for (const BrokerId broker : brokers)
    warn(fmt::format("broker {} does not respond, so {} are missing", broker.value, missing));
}

void Session::conclude(std::string_view sentence, const Table& result) {
  if (result.rows.empty() && format != Format::kJson) return;
  if (is_read_by_person())
    conclude(sentence);
  else
    print(out, format, result);
}

void Session::conclude(std::string_view sentence, const Description& result) {
  if (is_read_by_person())
    conclude(sentence);
  else
    print(out, format, result);
}

void Session::conclude(std::string_view sentence) {
  if (is_read_by_person()) out << escape_controls(sentence) << '\n';
}

bool Session::confirm(std::string_view question) {
  out.flush();
  err << escape_controls(question) << " [y/N] " << std::flush;
  std::string reply;
  std::getline(in, reply);
  return equal_ignoring_case(config::trim(reply), "y") || equal_ignoring_case(config::trim(reply), "yes");
}

Status Session::allow(std::span<const std::string> losses, bool yes) {
  constexpr size_t kMaxShown = 50;
  for (const std::string& loss : losses.first(std::min(losses.size(), kMaxShown))) warn(loss);
  if (losses.size() > kMaxShown) warn(fmt::format("and {} more", losses.size() - kMaxShown));
  if (losses.empty() || yes || (interactive && confirm("Go on?"))) return {};
  return fail(ErrorCode::kOperationNotAttempted,
              interactive ? "cancelled; nothing was changed" : "nothing was changed. Add --yes to do this");
}

void Session::failed(const Error& error) {
  warn(with_needed_acl(error, needed_operations(command, error.code)).message);
  exit_code = kRefused;
}

int run_client_command(const ClientCommand& command, std::span<const std::string> args,
                       const Surroundings& with) {
  CommandLine line(std::string(command.name), std::string(command.description));
  command.add_actions(line);
  int code = kDone;
  const CommandLine::Chosen* chosen = line.parse(args, with.out, with.err, code);
  if (!chosen) return code;
  const Format format = chosen->format == "json" ? Format::kJson : Format::kTable;
  if (chosen->run_local) return chosen->run_local(format, with.out, with.err);
  auto addresses = choose_addresses(*chosen, with);
  if (!addresses) {
    with.err << chosen->command << ": " << escape_controls(addresses.error().message) << '\n';
    return kWrongUse;
  }
  WaitNotices notices(chosen->command, with.err);
  config::Properties properties;
  const auto wire = connect_with_config(addresses->command_config, with, properties);
  if (!wire) {
    with.err << chosen->command << ": " << escape_controls(wire.error().message) << '\n';
    return kWrongUse;
  }
  const auto timeout = from_seconds(chosen->timeout_s);
  const auto on_wait = [&](std::string_view awaited) { notices.report(awaited, (*wire)->now()); };
  (*wire)->on_slow_response(on_wait);
  Cluster cluster(**wire, {.bootstrap = std::move(addresses->brokers),
                           .timeout = timeout,
                           .software_version = with.version,
                           .on_wait = on_wait});
  Session session{.cluster = cluster,
                  .admin = std::move(addresses->admin),
                  .format = format,
                  .command = chosen->command,
                  .in = with.in,
                  .out = with.out,
                  .err = with.err,
                  .wall_ms = with.wall_ms,
                  .read_file = with.read_file,
                  .terminal = with.terminal,
                  .interactive = with.interactive,
                  .catch_stop_signals = with.catch_stop_signals,
                  .command_config = addresses->command_config};
  session.schemas = {addresses->schema_registry, [&] { return with.resolve_providers(properties); },
                     [&](std::string_view message) { session.warn(message); }};
  session.await_reader = with.await_reader;
  session.with_other_cluster = [&](const std::string& path,
                                   const std::function<Status(Cluster&)>& use) -> Status {
    config::Properties of_other;
    TRY_ASSIGN(const auto other_wire, connect_with_config(path, with, of_other));
    TRY_ASSIGN(auto bootstrap,
               parse_endpoints(path + ": bootstrap.servers", of_other["bootstrap.servers"], 9092));
    Cluster other(*other_wire, {.bootstrap = std::move(bootstrap),
                                .timeout = timeout,
                                .software_version = with.version,
                                .advises_options = false,
                                .on_wait = on_wait});
    return use(other);
  };
  if (auto done = chosen->run(session); !done) {
    session.failed(done.error());
    if (done.error().code == ErrorCode::kInvalidRequest) return kWrongUse;
  }
  return with.out.flush() ? session.exit_code : kRefused;
}

}  // namespace moldau::cli
