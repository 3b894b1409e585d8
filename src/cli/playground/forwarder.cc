#include "cli/playground/forwarder.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>

namespace moldau::cli::playground {

void Forwarder::add(io::Descriptor client, io::Descriptor server) {
  const int on = 1;
  for (const int fd : {client.get(), server.get()})
    ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  pairs_.push_back({Side{std::move(client)}, Side{std::move(server)}});
}

void Forwarder::add_interests(std::vector<pollfd>& interests) const {
  for (const auto& pair : pairs_) {
    for (size_t i = 0; i < 2; ++i) {
      if (!pair[i].received.empty())
        interests.push_back({pair[1 - i].socket.get(), POLLOUT, 0});
      else if (!pair[i].at_end)
        interests.push_back({pair[i].socket.get(), POLLIN, 0});
    }
  }
}

bool Forwarder::copy(Side& from, const Side& to) {
  if (from.received.empty() && !from.at_end) {
    std::array<char, 65536> buffer;
    const ssize_t size = ::recv(from.socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0) return errno == EAGAIN;
    from.received.assign(buffer.data(), static_cast<size_t>(size));
    from.at_end = size == 0;
    if (from.at_end) ::shutdown(to.socket.get(), SHUT_WR);
  }
  if (from.received.empty()) return true;
  const ssize_t size =
      ::send(to.socket.get(), from.received.data(), from.received.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (size < 0) return errno == EAGAIN;
  from.received.erase(0, static_cast<size_t>(size));
  return true;
}

void Forwarder::transfer() {
  pairs_.remove_if([](std::array<Side, 2>& pair) {
    return !copy(pair[0], pair[1]) || !copy(pair[1], pair[0]) || (pair[0].at_end && pair[1].at_end);
  });
}

}  // namespace moldau::cli::playground
