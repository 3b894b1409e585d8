#include "cmd/client.h"

#include <unistd.h>

#include <iostream>

#include "cli/client/socket_wire.h"
#include "cli/shell/context_store.h"
#include "cmd/read_file.h"
#include "cmd/stop_signal.h"
#include "cmd/version.h"
#include "io/posix/posix_runtime.h"

namespace moldau::cmd {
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
      .connect = [&world]() -> std::unique_ptr<cli::Wire> {
        return std::make_unique<cli::SocketWire>(
            world(), [&world](const std::function<bool()>& done) { world().run_until(done); });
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
  };
  return cli::run_client_command(command, args, surroundings);
}

}  // namespace moldau::cmd
