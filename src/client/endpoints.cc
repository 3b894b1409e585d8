#include "client/endpoints.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "config/value.h"

namespace moldau::client {
namespace {

// ::1 has no port, ::1:9092 has one. Without brackets, a port needs four digits and a whole address before it.
bool is_ipv6_without_port(std::string_view text) {
  if (text.starts_with('[') || std::ranges::count(text, ':') < 2) return false;
  const size_t colon = text.rfind(':');
  const std::string_view host = text.substr(0, colon), port = text.substr(colon + 1);
  const bool is_whole = host.find("::") != host.npos || std::ranges::count(host, ':') == 7;
  return !is_whole || port.size() < 4 || !config::parse_integer(port);
}

Result<io::Endpoint> parse_endpoint(std::string_view option, std::string_view text, uint16_t default_port) {
  if (const size_t slashes = text.find("://"); slashes != text.npos) text.remove_prefix(slashes + 3);
  if (text.ends_with('/')) text.remove_suffix(1);
  io::Endpoint out{std::string(text), default_port};
  const size_t colon = text.rfind(':');
  const bool bare_ipv6 = is_ipv6_without_port(text);
  const size_t bracket = text.rfind(']');
  if (colon != text.npos && !bare_ipv6 && (bracket == text.npos || colon > bracket)) {
    const std::string_view port = text.substr(colon + 1);
    const auto end = std::from_chars(port.data(), port.data() + port.size(), out.port);
    if (end.ec != std::errc() || end.ptr != port.data() + port.size() || out.port == 0)
      return fail(ErrorCode::kInvalidRequest,
                  fmt::format("{} {}: the port must be a number from 1 to 65535", option, text));
    out.host = text.substr(0, colon);
  }
  if (out.host.starts_with('[') && out.host.ends_with(']'))
    out.host = out.host.substr(1, out.host.size() - 2);
  if (out.host.empty() || out.host.find_first_of("[]/; \t\r\n") != std::string::npos)
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("{} {}: must be host:port, as in localhost:{}", option, text, default_port));
  return out;
}

}  // namespace

Result<std::vector<io::Endpoint>> parse_endpoints(std::string_view option, std::string_view text,
                                                  uint16_t default_port) {
  std::vector<io::Endpoint> out;
  for (const std::string_view entry : config::split_list(text)) {
    if (entry.empty()) continue;
    TRY_ASSIGN(out.emplace_back(), parse_endpoint(option, entry, default_port));
  }
  if (out.empty())
    return invalid_request(
        fmt::format("{} is empty: must be host:port, as in localhost:{}", option, default_port));
  return out;
}

}  // namespace moldau::client
