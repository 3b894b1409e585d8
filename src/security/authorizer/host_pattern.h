// The host of an ACL, and the address of a client that it is compared with.
#pragma once
#include <array>
#include <cstdint>
#include <string_view>

namespace moldau::authorizer {

struct Address {
  std::array<uint8_t, 16> bytes{};
  int bits = 0;  // 32 or 128; 0: not an address

  // IPv4 or IPv6 in any spelling. A zone is ignored, and an IPv4-mapped address is its IPv4 address.
  static Address parse(std::string_view text);
};

class HostPattern {
 public:
  // `*`, a CIDR block, or one address as Java writes it: IPv6 has eight groups without leading zeros. As in Kafka, any other
  // text matches no client.
  explicit HostPattern(std::string_view text);

  bool is_valid() const { return any_ || network_.bits != 0; }
  bool matches(const Address& client) const;

 private:
  bool any_ = false;
  Address network_;
  int prefix_bits_ = 0;
};

}  // namespace moldau::authorizer
