#include "cmd/service_manager.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>

#include "base/escape.h"

namespace moldau::cmd {

ServiceManager::ServiceManager(const char* address) : address_(address ? address : "") {
  if (address_.empty()) return;
  socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const timeval limit{.tv_sec = 1};
  if (socket_ >= 0) ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

ServiceManager::~ServiceManager() {
  if (socket_ >= 0) ::close(socket_);
}

Status ServiceManager::notify(std::string_view state) const {
  if (address_.empty()) return {};
  const auto failure = [&](std::string_view reason) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("cannot send {} to NOTIFY_SOCKET {}: {}", state,
                                                       escape_controls(address_), reason));
  };
  sockaddr_un to{.sun_family = AF_UNIX};
  if ((address_.front() != '/' && address_.front() != '@') || address_.size() > sizeof to.sun_path)
    return failure("it is not the address of a Unix socket");
  address_.copy(to.sun_path, address_.size());
  if (to.sun_path[0] == '@') to.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address_.size());
  const auto* target = reinterpret_cast<const sockaddr*>(&to);
  while (::sendto(socket_, state.data(), state.size(), MSG_NOSIGNAL, target, size) < 0)
    if (errno != EINTR) return failure(std::strerror(errno));
  return {};
}

}  // namespace moldau::cmd
