#include "cmd/client.h"

#include <unistd.h>

#include <iostream>

#include "cli/shell/context_store.h"
#include "client/socket_wire.h"
#include "cmd/output_pipe.h"
#include "cmd/read_file.h"
#include "cmd/stop_signal.h"
#include "cmd/version.h"
#include "config/providers.h"
#include "io/posix/posix_runtime.h"

namespace moldau::cmd {
namespace {

Result<config::ResolvedProperties> resolve_client_providers(const config::Properties& given) {
  std::vector<std::string_view> environment;
  for (char** variable = environ; *variable != nullptr; ++variable) environment.emplace_back(*variable);
  return config::resolve_providers(given, {environment, real_path, read_file});
}

Result<client::ClientSecurity> load_client_security(io::Runtime& runtime, const config::Properties& given) {
  TRY_ASSIGN(const auto resolved, resolve_client_providers(given));
  auto security = client::ClientSecurity::load(runtime, resolved.properties);
  if (security) return security;
  std::string message = config::hide_provided_values(security.error().message, resolved.provided);
  for (const std::string& warning : resolved.warnings) message += "; note: " + warning;
  return invalid_config(std::move(message));
}

}  // namespace

int run_client(const cli::ClientCommand& command, std::span<const std::string> args) {
  std::cin.tie(nullptr);
  std::unique_ptr<io::PosixRuntime> runtime;  // outlives what `connect` makes
  const auto world = [&runtime]() -> io::PosixRuntime& {
    if (!runtime) {
      io::PosixOptions options;
      options.lanes = 1;
      options.pin = false;
      options.pool_threads = 1;
      runtime = io::make_posix_runtime(std::move(options));
    }
    return *runtime;
  };
  const cli::Surroundings surroundings{
      .connect = [&world](const config::Properties& properties) -> Result<std::unique_ptr<client::Wire>> {
        TRY_ASSIGN(client::ClientSecurity security, load_client_security(world(), properties));
        return std::make_unique<client::SocketWire>(
            world(), std::move(security),
            [&world](const std::function<bool()>& done) { world().run_until(done); });
      },
      .wall_ms = [&world] { return world().clock().wall_ms(); },
      .read_file = read_file,
      .version = std::string(kVersion),
      .in = std::cin,
      .out = std::cout,
      .err = std::cerr,
      .terminal = isatty(STDOUT_FILENO) == 1,
      .interactive = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1,
      .select_context = cli::select_context,
      .catch_stop_signals = catch_stop_signals,
      .resolve_providers = [](const config::Properties& given) -> Result<config::Properties> {
        TRY_ASSIGN(auto resolved, resolve_client_providers(given));
        return std::move(resolved.properties);
      },
      .await_reader = output_pipe_waiter(),
  };
  return cli::run_client_command(command, args, surroundings);
}

}  // namespace moldau::cmd
