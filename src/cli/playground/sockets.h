// The playground's sockets. All are on the loopback address or in its folder, and are closed on exec.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/time.h"
#include "io/posix/descriptor.h"

namespace moldau::cli::playground {

// "<what>: <the text of errno>"
std::unexpected<Error> errno_error(std::string_view what);
Instant monotonic_now();

// A free port, bound without listening. The system gives it to nobody else while the socket is open, but a node can listen on it.
struct ReservedPort {
  io::Descriptor socket;
  int number = 0;
};
Result<ReservedPort> reserve_port(int wanted = 0);  // 0: the system chooses

Result<io::Descriptor> listen_on_loopback(int port);  // does not block
// Connecting, sending and receiving each block for at most `limit`. Invalid if there is no connection.
io::Descriptor connect_to_loopback(int port, Duration limit);

// The control socket is a file in the folder. It keeps message boundaries.
Result<io::Descriptor> listen_for_control(const std::string& folder);
io::Descriptor accept_with_limit(const io::Descriptor& listener, Duration limit);
Result<std::string> call_control(const std::string& folder, std::string_view request, Duration limit);

bool send_message(const io::Descriptor& socket, std::string_view message);
std::optional<std::string> receive_message(const io::Descriptor& socket);

}  // namespace moldau::cli::playground
