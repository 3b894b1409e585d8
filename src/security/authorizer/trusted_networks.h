// TrustedNetworks: a set of addresses, as moldau.trusted.networks lists it (docs/deploy/networks.md).
#pragma once
#include <string_view>
#include <vector>

#include "base/result.h"
#include "security/authorizer/host_pattern.h"

namespace moldau::authorizer {

inline constexpr std::string_view kTrustedNetworksKey = "moldau.trusted.networks";
inline constexpr std::string_view kPrivateNetworks = "private", kNoNetworks = "none";

class TrustedNetworks {
 public:
  // Addresses, CIDR blocks, `*` and the two words above, separated by commas. The error is INVALID_CONFIG.
  static Result<TrustedNetworks> parse(std::string_view list);

  bool add(std::string_view address_or_block);  // false: it is neither
  bool contains(const Address& address) const;

 private:
  std::vector<HostPattern> blocks_;
};

// An address, or a name that means this machine on every machine.
bool is_loopback_host(std::string_view host);

}  // namespace moldau::authorizer
