// Addresses: from what a configuration or a peer says to socket addresses, and back. Any thread.
#pragma once
#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <vector>

#include "io/transport.h"

namespace moldau::io {

using Tcp = boost::asio::ip::tcp;

// As numbers; an IPv4 address that came in over an IPv6 listener is shown as IPv4.
Endpoint endpoint_of(const Tcp::endpoint& address);

// The address that a host is written as; none: it is a name, which has to be looked up.
std::optional<Tcp::endpoint> numeric(const Endpoint& endpoint);

// Every address of the endpoint's host, IPv4 first and each once. Waits for the name server.
IoResult<std::vector<Tcp::endpoint>> look_up(const Endpoint& endpoint);

// The address that a socket is bound to.
Tcp::endpoint local_address(int socket);

// Turns on no-delay and keep-alive.
void set_tcp_options(int socket);

}  // namespace moldau::io
