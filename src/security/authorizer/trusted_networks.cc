#include "security/authorizer/trusted_networks.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/quote.h"
#include "config/value.h"

namespace moldau::authorizer {
namespace {

// The internet routes none of these. Container platforms also give their pods addresses from the last three of IPv4.
constexpr std::string_view kPrivateBlocks[] = {"10.0.0.0/8",     "172.16.0.0/12", "192.168.0.0/16",
                                               "169.254.0.0/16", "100.64.0.0/10", "198.18.0.0/15",
                                               "240.0.0.0/4",    "fc00::/7",      "fe80::/10"};

}  // namespace

Result<TrustedNetworks> TrustedNetworks::parse(std::string_view list) {
  TrustedNetworks networks;
  for (const std::string_view entry : config::split_list(list)) {
    if (equal_ignoring_case(entry, kPrivateNetworks)) {
      for (const std::string_view block : kPrivateBlocks) networks.add(block);
    } else if (!entry.empty() && !equal_ignoring_case(entry, kNoNetworks) && !networks.add(entry)) {
      return invalid_config(fmt::format(
          "{} has {}. Give IP addresses, blocks such as 10.0.0.0/24, private, none or *, with commas "
          "between them.",
          kTrustedNetworksKey, quote(entry)));
    }
  }
  return networks;
}

bool TrustedNetworks::add(std::string_view address_or_block) {
  std::string block(address_or_block);
  // As a block, an address may have any spelling.
  if (block != "*" && !block.contains('/')) block += block.contains(':') ? "/128" : "/32";
  const HostPattern pattern(block);
  if (pattern.is_valid()) blocks_.push_back(pattern);
  return pattern.is_valid();
}

bool TrustedNetworks::contains(const Address& address) const {
  return std::ranges::any_of(blocks_, [&](const HostPattern& block) { return block.matches(address); });
}

bool is_loopback_host(std::string_view host) {
  const Address address = Address::parse(host);
  const std::string name = lower_case(host);
  return name == "localhost" || name == "localhost." || name == "localhost.localdomain" ||
         HostPattern("127.0.0.0/8").matches(address) || HostPattern("::1/128").matches(address);
}

}  // namespace moldau::authorizer
