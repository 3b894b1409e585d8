#include "console/gate/guards.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/ascii.h"
#include "security/authorizer/trusted_networks.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxShownHostBytes = 100;

bool has_only(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == text.npos;
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

bool is_ipv4(std::string_view text) {
  for (int part = 0; part < 4; ++part) {
    if (part > 0 && !text.starts_with('.')) return false;
    if (part > 0) text.remove_prefix(1);
    uint8_t number = 0;
    const auto end = std::from_chars(text.data(), text.data() + text.size(), number);
    if (end.ec != std::errc()) return false;
    text.remove_prefix(static_cast<size_t>(end.ptr - text.data()));
  }
  return text.empty();
}

// No DNS name has a colon, so the exact syntax does not matter.
bool is_ipv6(std::string_view text) {
  return text.contains(':') && has_only(text, "0123456789abcdef:.");
}

std::string canonical_name(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  return lower_case(name);
}

// The Host header without the port and brackets. Empty if it is missing or malformed.
std::string host_of(const http::RequestHead& head) {
  std::string_view host = head.header("host").value_or("");
  const size_t colon = host.rfind(':');
  if (colon != host.npos && has_only(host.substr(colon + 1), "0123456789")) host = host.substr(0, colon);
  if (!host.starts_with('[') || !host.ends_with(']')) return host.contains(':') ? "" : canonical_name(host);
  std::string address = lower_case(host.substr(1, host.size() - 2));
  if (!is_ipv6(address)) address.clear();
  return address;
}

}  // namespace

Status check_host(const http::RequestHead& head, const GuardOptions& options) {
  const std::string host = host_of(head);
  if (host.empty()) return fail(ErrorCode::kPolicyViolation, "The request has no valid Host header.");
  const auto is_host = [&](const std::string& allowed) { return canonical_name(allowed) == host; };
  if (host == "localhost" || is_ipv4(host) || is_ipv6(host) || std::ranges::any_of(options.hosts, is_host))
    return {};
  return fail(ErrorCode::kPolicyViolation,
              fmt::format("The console is not served under the name {}. Use the node's IP address, or add "
                          "the name to moldau.console.hosts.",
                          host.substr(0, kMaxShownHostBytes)));
}

Status check_origin(const http::RequestHead& head, const GuardOptions& options) {
  const std::string_view site = head.header("sec-fetch-site").value_or("none");
  if (site != "same-origin" && site != "none")
    return fail(ErrorCode::kPolicyViolation, "The console refuses requests from other sites.");
  const auto given = head.header("origin");
  if (!given) return {};
  const std::string origin = lower_case(*given), host = lower_case(head.header("host").value_or(""));
  // A proxy may serve a plain admin port over HTTPS.
  if (origin == "https://" + host || (!options.is_https && origin == "http://" + host)) return {};
  if (origin == "http://" + host)
    return fail(ErrorCode::kPolicyViolation,
                "The admin port uses HTTPS, so the console refuses an Origin without it. A proxy must use "
                "HTTPS too.");
  return fail(ErrorCode::kPolicyViolation,
              "The console refuses requests whose Origin differs from their Host. A proxy must forward the "
              "Host header unchanged.");
}

bool has_json_type(const http::RequestHead& head) {
  const std::string_view type = head.header("content-type").value_or("");
  // Browsers read a list of types by its last entry.
  return !type.contains(',') &&
         lower_case(without_blanks(type.substr(0, type.find(';')))) == "application/json";
}

std::optional<std::string> login_restriction(const http::RequestHead& head, std::string_view peer,
                                             const GuardOptions& options) {
  if (options.is_https || options.allow_remote ||
      (authorizer::is_loopback_host(peer) && authorizer::is_loopback_host(host_of(head))))
    return std::nullopt;
  return "A login from another machine needs HTTPS, which protects the password. Set "
         "moldau.admin.security.protocol=SSL, "
         "or allow plain HTTP with moldau.console.allow.remote=true.";
}

std::optional<std::string> token_restriction(bool has_token, const GuardOptions& options) {
  if (has_token || options.allow_remote) return std::nullopt;
  return "Records and changes need this node's token. Open the link that the node prints when it is ready, "
         "or that the "
         "command moldau console prints.";
}

std::string_view bearer_token(const http::RequestHead& head) {
  constexpr std::string_view kScheme = "bearer ";
  const std::string_view value = head.header("authorization").value_or("");
  if (lower_case(value.substr(0, kScheme.size())) != kScheme) return {};
  return without_blanks(value.substr(kScheme.size()));
}

bool accepts_gzip(const http::RequestHead& head) {
  const std::string list = lower_case(head.header("accept-encoding").value_or(""));
  for (std::string_view rest = list; !rest.empty();) {
    const std::string_view entry = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), entry.size() + 1));
    if (without_blanks(entry.substr(0, entry.find(';'))) != "gzip") continue;
    const size_t weight = entry.find("q=");
    return weight == entry.npos || !has_only(entry.substr(weight + 2), "0. ");
  }
  return false;
}

}  // namespace moldau::console
