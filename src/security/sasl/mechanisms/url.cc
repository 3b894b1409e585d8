#include "security/sasl/mechanisms/url.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "base/ascii.h"
#include "base/quote.h"
#include "config/value.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {
namespace {

std::string percent_decode(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view digits = text.substr(i + 1, 2);
    uint8_t byte = 0;
    const bool escaped = text[i] == '%' && digits.size() == 2 &&
                         std::from_chars(digits.begin(), digits.end(), byte, 16).ptr == digits.end();
    out += escaped ? static_cast<char>(byte) : text[i];
    if (escaped) i += 2;
  }
  return out;
}

}  // namespace

std::string Url::text() const {
  if (scheme == Scheme::kFile) return "file:" + path;
  return fmt::format("{}://{}{}", scheme == Scheme::kHttp ? "http" : "https", authority,
                     path.substr(0, path.find('?')));
}

Result<Url> parse_url(std::string_view text) {
  if (std::ranges::any_of(text, [](char c) { return static_cast<uint8_t>(c) <= ' '; }))
    return invalid_config("it contains a blank or a control character");
  const auto parts = split(text.substr(0, text.find('#')), ':', 2);
  const std::string scheme = lower_case(parts[0]);
  if (parts.size() != 2 || (scheme != "file" && scheme != "http" && scheme != "https"))
    return invalid_config("it does not begin with https:, http: or file:");
  Url url;
  std::string_view rest = parts[1];
  if (rest.starts_with("//")) {
    url.authority = rest.substr(2, rest.find_first_of("/?", 2) - 2);
    rest.remove_prefix(2 + url.authority.size());
  }
  if (scheme == "file") {
    if (rest.empty() || (!url.authority.empty() && url.authority != "localhost"))
      return invalid_config("it names no file of this machine");
    url.path = percent_decode(rest);
    return url;
  }
  if (url.authority.find('@') != std::string::npos) return invalid_config("it contains a user name");
  url.scheme = scheme == "http" ? Url::Scheme::kHttp : Url::Scheme::kHttps;
  url.path = fmt::format("{}{}", rest.starts_with('/') ? "" : "/", rest);
  std::string_view host = url.authority;
  int64_t port = scheme == "http" ? 80 : 443;
  if (const size_t colon = host.rfind(':'); colon != std::string_view::npos && !host.ends_with(']')) {
    port = config::parse_integer(host.substr(colon + 1)).value_or(0);
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.empty() || port < 1 || port > UINT16_MAX) return invalid_config("its host or port is invalid");
  url.host = host;
  url.port = static_cast<uint16_t>(port);
  return url;
}

Result<Url> resolve_redirect(const Url& from, std::string_view location) {
  if (location.empty()) return invalid_config("it is empty");
  const std::string scheme = from.scheme == Url::Scheme::kHttp ? "http:" : "https:";
  const size_t delimiter = location.find_first_of(":/?#");
  std::string base;
  if (location.starts_with("//")) {
    base = scheme;
  } else if (location.starts_with('/')) {
    base = scheme + "//" + from.authority;
  } else if (delimiter == std::string_view::npos || location[delimiter] != ':') {
    base = from.text();
    if (!location.starts_with('?')) base.erase(base.rfind('/') + 1);
  }
  TRY_ASSIGN(Url target, parse_url(base.append(location)));
  if (target.scheme != from.scheme)
    return invalid_config(fmt::format("{} does not begin with {}", quote(target.text()), scheme));
  return target;
}

bool has_percent_escape(std::string_view text) {
  return percent_decode(text) != text;
}

std::string form_encode(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    if ((byte < 128 && std::isalnum(byte) != 0) || std::string_view(".-*_").contains(c))
      out += c;
    else
      out += c == ' ' ? "+" : fmt::format("%{:02X}", byte);
  }
  return out;
}

}  // namespace moldau::sasl
