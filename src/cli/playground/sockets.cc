#include "cli/playground/sockets.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "cli/playground/layout.h"

namespace moldau::cli::playground {
namespace {

constexpr int kBacklog = 128;
constexpr size_t kMaxMessageBytes = 4096;

sockaddr_in loopback_socket_address(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

// A socket's path is limited to 107 bytes, so the folder is named by its descriptor.
sockaddr_un control_address(const io::Descriptor& folder) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  fmt::format("/proc/self/fd/{}/control.sock", folder.get())
      .copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

io::Descriptor open_folder(const std::string& folder) {
  return io::Descriptor(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
}

io::Descriptor with_limit(int fd, Duration limit) {
  const int64_t ms = std::max<int64_t>(to_ms(limit), 1);  // 0 would mean no limit
  const timeval time{ms / 1000, ms % 1000 * 1000};
  if (fd >= 0)
    for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
      ::setsockopt(fd, SOL_SOCKET, option, &time, sizeof time);
  return io::Descriptor(fd);
}

io::Descriptor reusing_socket() {
  io::Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (socket) ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return socket;
}

bool bind_and_listen(const io::Descriptor& socket, const auto& address) {
  return socket && ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
         ::listen(socket.get(), kBacklog) == 0;
}

bool connect_socket(const io::Descriptor& socket, const auto& address) {
  return socket && ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

}  // namespace

std::unexpected<Error> errno_error(std::string_view what) {
  return fail(ErrorCode::kUnknownServerError, fmt::format("{}: {}", what, std::strerror(errno)));
}

Instant monotonic_now() {
  return Instant(std::chrono::steady_clock::now().time_since_epoch());
}

Result<ReservedPort> reserve_port(int wanted) {
  io::Descriptor socket = reusing_socket();
  sockaddr_in address = loopback_socket_address(wanted);
  socklen_t size = sizeof address;
  auto* name = reinterpret_cast<sockaddr*>(&address);
  if (!socket || ::bind(socket.get(), name, size) != 0 || ::getsockname(socket.get(), name, &size) != 0)
    return errno_error(wanted == 0 ? "cannot find a free port on 127.0.0.1"
                                   : "cannot listen on " + loopback_address(wanted));
  return ReservedPort{std::move(socket), ntohs(address.sin_port)};
}

Result<io::Descriptor> listen_on_loopback(int port) {
  io::Descriptor socket = reusing_socket();
  if (bind_and_listen(socket, loopback_socket_address(port))) return socket;
  const char* why = std::strerror(errno);
  return fail(ErrorCode::kUnknownServerError,
              fmt::format("cannot listen on {}: {}. Free the port, or choose others with --port, "
                          "--admin-port or --schema-registry-port",
                          loopback_address(port), why));
}

io::Descriptor connect_to_loopback(int port, Duration limit) {
  io::Descriptor socket = with_limit(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), limit);
  if (!connect_socket(socket, loopback_socket_address(port))) return {};
  return socket;
}

Result<io::Descriptor> listen_for_control(const std::string& folder) {
  const io::Descriptor directory = open_folder(folder);
  if (!directory) return errno_error(folder);
  const sockaddr_un address = control_address(directory);
  ::unlink(address.sun_path);  // left by an earlier run
  io::Descriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!bind_and_listen(socket, address)) return errno_error(folder + "/control.sock");
  return socket;
}

io::Descriptor accept_with_limit(const io::Descriptor& listener, Duration limit) {
  return with_limit(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC), limit);
}

Result<std::string> call_control(const std::string& folder, std::string_view request, Duration limit) {
  const io::Descriptor socket = with_limit(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0), limit);
  const io::Descriptor directory = open_folder(folder);
  if (!directory || !connect_socket(socket, control_address(directory))) {
    if (errno != ENOENT && errno != ECONNREFUSED) return errno_error(folder);
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("no playground runs in {}. Start one with `moldau playground`, or give its --dir",
                            folder));
  }
  auto response = send_message(socket, request) ? receive_message(socket) : std::nullopt;
  if (!response)
    return fail(ErrorCode::kRequestTimedOut, fmt::format("the playground in {} does not respond", folder));
  return std::move(*response);
}

bool send_message(const io::Descriptor& socket, std::string_view message) {
  return ::send(socket.get(), message.data(), message.size(), MSG_NOSIGNAL) == std::ssize(message);
}

std::optional<std::string> receive_message(const io::Descriptor& socket) {
  std::array<char, kMaxMessageBytes> buffer{};
  const ssize_t size = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
  if (size <= 0) return std::nullopt;
  return std::string(buffer.data(), static_cast<size_t>(size));
}

}  // namespace moldau::cli::playground
