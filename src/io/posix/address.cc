#include "io/posix/address.h"

#include <netdb.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <cstring>

#include "io/posix/system_error.h"

namespace moldau::io {
namespace ip = boost::asio::ip;

Endpoint endpoint_of(const Tcp::endpoint& address) {
  ip::address host = address.address();
  if (host.is_v6()) {
    ip::address_v6 six = host.to_v6();
    six.scope_id(0);  // an interface of this machine, of no use to others
    host = six;
    if (six.is_v4_mapped()) host = ip::make_address_v4(ip::v4_mapped, six);
  }
  return {host.to_string(), address.port()};
}

std::optional<Tcp::endpoint> numeric(const Endpoint& endpoint) {
  boost::system::error_code error;
  const ip::address host = ip::make_address(endpoint.host, error);
  if (error) return std::nullopt;
  return Tcp::endpoint(host, endpoint.port);
}

namespace {

void order_as_java(std::vector<Tcp::endpoint>& addresses) {
  std::vector<Tcp::endpoint> ordered;
  for (const bool v4 : {true, false})
    for (const Tcp::endpoint& address : addresses)
      if (address.address().is_v4() == v4 && std::ranges::find(ordered, address) == ordered.end())
        ordered.push_back(address);
  addresses = std::move(ordered);
}

}  // namespace

IoResult<std::vector<Tcp::endpoint>> look_up(const Endpoint& endpoint) {
  if (const auto address = numeric(endpoint)) return std::vector{*address};
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int code =
      ::getaddrinfo(endpoint.host.c_str(), std::to_string(endpoint.port).c_str(), &hints, &found);
  if (code == EAI_SYSTEM) return system_error(errno, "cannot resolve " + endpoint.host);
  if (code != 0) {
    return std::unexpected(
        IoError{code == EAI_NONAME ? IoError::Kind::kNotFound : IoError::Kind::kUnreachable,
                "cannot resolve " + endpoint.host + ": " + ::gai_strerror(code)});
  }
  std::vector<Tcp::endpoint> out;
  for (const addrinfo* at = found; at; at = at->ai_next) {
    Tcp::endpoint address;
    std::memcpy(address.data(), at->ai_addr, std::min<size_t>(at->ai_addrlen, address.capacity()));
    out.push_back(address);
  }
  ::freeaddrinfo(found);
  order_as_java(out);
  return out;
}

Tcp::endpoint local_address(int socket) {
  Tcp::endpoint address;
  auto size = static_cast<socklen_t>(address.capacity());
  return ::getsockname(socket, address.data(), &size) == 0 ? address : Tcp::endpoint();
}

void set_tcp_options(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

}  // namespace moldau::io
