#include "net/address_overrides.h"

namespace moldau::net {

AddressOverrides resolve_overrides(
    const std::vector<HostLimit>& hosts,
    const std::function<std::vector<std::string>(const std::string&)>& addresses_of) {
  AddressOverrides overrides;
  for (const HostLimit& limit : hosts) {
    std::string host = limit.host;
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    // Java resolves an empty host to the loopback address.
    const std::vector<std::string> addresses = addresses_of(host.empty() ? "localhost" : host);
    if (addresses.empty()) overrides.unknown_hosts.push_back(host);
    for (const std::string& address : addresses) overrides.per_address[address] = limit.connections;
  }
  return overrides;
}

}  // namespace moldau::net
