// Blocking name lookups.
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>

#include "io/posix/address.h"
#include "io/posix/host_name.h"
#include "io/posix/posix_transport.h"

namespace moldau::io {

// Java's rule: the reverse lookup of the host name's first address, if that name resolves to the address again, and
// otherwise the address itself. Java fails if the host name doesn't resolve; other machines may still know it.
std::string canonical_host_name() {
  std::array<char, HOST_NAME_MAX + 1> own{};
  if (::gethostname(own.data(), own.size() - 1) != 0) return "localhost";
  const auto addresses = look_up({own.data(), 0});
  if (!addresses || addresses->empty()) return own.data();
  const Tcp::endpoint& first = addresses->front();
  std::string address = endpoint_of(first).host;
  std::array<char, NI_MAXHOST> name{};
  if (::getnameinfo(first.data(), static_cast<socklen_t>(first.size()), name.data(), name.size(), nullptr, 0,
                    NI_NAMEREQD) != 0)
    return address;
  const auto confirmed = look_up({name.data(), 0});
  return confirmed && std::ranges::find(*confirmed, first) != confirmed->end() ? name.data() : address;
}

std::vector<std::string> PosixTransport::addresses_of(const std::string& host) {
  std::vector<std::string> out;
  for (const Tcp::endpoint& address : look_up({host, 0}).value_or(std::vector<Tcp::endpoint>()))
    out.push_back(endpoint_of(address).host);
  return out;
}

}  // namespace moldau::io
