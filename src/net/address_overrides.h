// Turns the hosts of max.connections.per.ip.overrides into the addresses that connections come from.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "net/connection_limits.h"

namespace moldau::net {

struct AddressOverrides {
  ConnectionLimits::Counts per_address;
  std::vector<std::string> unknown_hosts;
};

struct HostLimit {
  std::string host;  // a name, or an address in any spelling; IPv6 with or without brackets
  int connections = 0;
};

// Gives each address of a host the host's limit. If two hosts share an address, the later one counts.
AddressOverrides resolve_overrides(
    const std::vector<HostLimit>& hosts,
    const std::function<std::vector<std::string>(const std::string&)>& addresses_of);

}  // namespace moldau::net
