#include "security/authorizer/host_pattern.h"

#include <absl/container/inlined_vector.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>

namespace moldau::authorizer {
namespace {

using AddressBytes = absl::InlinedVector<uint8_t, 16>;

constexpr int kIpv4Bits = 32, kIpv6Bits = 128;
constexpr size_t kLongestAddress = 45;

std::optional<unsigned> parse_number(std::string_view text, int base, size_t max_digits, unsigned max) {
  unsigned value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  if (text.size() > max_digits || value > max) return std::nullopt;
  return value;
}

bool append_ipv4(std::string_view text, AddressBytes& out) {
  for (int part = 0; part < 4; ++part) {
    const size_t end = part < 3 ? text.find('.') : text.size();
    const auto value = parse_number(text.substr(0, end), 10, 3, 0xff);
    if (!value || end == text.npos) return false;
    out.push_back(static_cast<uint8_t>(*value));
    if (part < 3) text.remove_prefix(end + 1);
  }
  return true;
}

// Groups between colons. The last one may be an IPv4 address.
bool append_groups(std::string_view text, AddressBytes& out) {
  while (!text.empty()) {
    const size_t end = text.find(':');
    if (end == text.npos && text.contains('.')) return append_ipv4(text, out);
    const auto value = parse_number(text.substr(0, end), 16, 4, 0xffff);
    if (!value || end == text.size() - 1) return false;
    out.insert(out.end(), {static_cast<uint8_t>(*value >> 8), static_cast<uint8_t>(*value)});
    text.remove_prefix(end == text.npos ? text.size() : end + 1);
  }
  return true;
}

bool append_ipv6(std::string_view text, AddressBytes& out) {
  const size_t gap = text.find("::");
  if (gap == text.npos) return append_groups(text, out) && out.size() == 16;
  AddressBytes tail;
  const std::string_view head = text.substr(0, gap);
  if (head.contains('.') || !append_groups(head, out) || !append_groups(text.substr(gap + 2), tail))
    return false;
  if (out.size() + tail.size() > 14) return false;
  out.resize(16 - tail.size());
  out.insert(out.end(), tail.begin(), tail.end());
  return true;
}

std::string_view without_zone(std::string_view text) {
  return text.contains(':') ? text.substr(0, text.find('%')) : text;
}

// InetAddress.getHostAddress()
std::string java_text(const Address& address) {
  const auto& b = address.bytes;
  if (address.bits == kIpv4Bits) return fmt::format("{}.{}.{}.{}", b[0], b[1], b[2], b[3]);
  std::string text;
  for (size_t i = 0; i < b.size(); i += 2)
    text += fmt::format("{}{:x}", i == 0 ? "" : ":", b[i] << 8 | b[i + 1]);
  return text;
}

}  // namespace

Address Address::parse(std::string_view text) {
  constexpr std::array<uint8_t, 12> kMappedPrefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  text = without_zone(text);
  AddressBytes bytes;
  if (text.size() > kLongestAddress) return {};
  if (!(text.contains(':') ? append_ipv6(text, bytes) : append_ipv4(text, bytes))) return {};
  if (bytes.size() == 16 && std::equal(kMappedPrefix.begin(), kMappedPrefix.end(), bytes.begin()))
    bytes.erase(bytes.begin(), bytes.begin() + kMappedPrefix.size());
  Address address;
  std::ranges::copy(bytes, address.bytes.begin());
  address.bits = static_cast<int>(bytes.size()) * 8;
  return address;
}

HostPattern::HostPattern(std::string_view text) : any_(text == "*") {
  const size_t slash = text.find('/');
  std::string_view host = text.substr(0, slash);
  if (slash == text.npos) {
    const Address address = Address::parse(host);
    if (address.bits != 0 && java_text(address) == without_zone(host)) network_ = address;
    prefix_bits_ = network_.bits;
    return;
  }
  std::string_view length = text.substr(slash + 1);
  const bool is_ipv6 = host.contains(':');
  // Kafka reads an IPv6 block with InetAddress.getByName and Integer.parseInt.
  if (is_ipv6 && host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (is_ipv6 && length.starts_with('+')) length.remove_prefix(1);
  const int bits = is_ipv6 ? kIpv6Bits : kIpv4Bits;
  const auto prefix = parse_number(length, 10, is_ipv6 ? length.size() : 2, static_cast<unsigned>(bits));
  const Address address = Address::parse(host);
  if (!prefix || address.bits != bits) return;
  network_ = address;
  prefix_bits_ = static_cast<int>(*prefix);
}

bool HostPattern::matches(const Address& client) const {
  if (any_) return true;
  if (network_.bits == 0 || client.bits != network_.bits) return false;
  const auto whole = static_cast<size_t>(prefix_bits_ / 8);
  const int rest = prefix_bits_ % 8;
  if (!std::equal(client.bytes.begin(), client.bytes.begin() + whole, network_.bytes.begin())) return false;
  return rest == 0 || (client.bytes[whole] ^ network_.bytes[whole]) >> (8 - rest) == 0;
}

}  // namespace moldau::authorizer
