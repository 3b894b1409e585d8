#include "http/url.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/grammar/alnum_chars.hpp>
#include <boost/url/grammar/alpha_chars.hpp>
#include <boost/url/grammar/lut_chars.hpp>
#include <boost/url/parse.hpp>

#include "base/quote.h"
#include "config/value.h"

namespace moldau::http {
namespace {

namespace urls = boost::urls;
using Characters = urls::grammar::lut_chars;

// A % that begins no escape stands for itself.
std::string decode_valid_escapes(std::string_view text) {
  std::string valid;
  for (size_t i = 0; i < text.size(); ++i)
    valid += text[i] == '%' && !urls::make_pct_string_view(text.substr(i, 3)) ? "%25" : text.substr(i, 1);
  return *percent_decode(valid);
}

}  // namespace

Result<std::string> percent_decode(std::string_view text) {
  const auto valid = urls::make_pct_string_view(text);
  if (!valid) return invalid_request("A % in the URL is not followed by two hexadecimal digits.");
  return valid->decode();
}

std::string Url::text() const {
  if (scheme == Scheme::kFile) return "file:" + path;
  return fmt::format("{}://{}{}", scheme == Scheme::kHttp ? "http" : "https", authority,
                     path.substr(0, path.find('?')));
}

Result<Url> parse_url(std::string_view text) {
  if (std::ranges::any_of(text, [](char c) { return static_cast<uint8_t>(c) <= ' '; }))
    return invalid_config("it contains a blank or a control character");
  text = text.substr(0, text.find('#'));
  const std::string_view name = text.substr(0, text.find(':'));
  const urls::scheme scheme = name == text ? urls::scheme::none : urls::string_to_scheme(name);
  if (scheme != urls::scheme::file && scheme != urls::scheme::http && scheme != urls::scheme::https)
    return invalid_config("it does not begin with https:, http: or file:");
  // Boost 1.81 refuses UTF-8, | and {, IPv6 zones and hosts such as 10.0.0.1.example, and reads the port 75536 as 10000.
  // So it gets the text escaped, and decoding returns each part as it was written.
  const std::string escaped =
      urls::encode(text.substr(name.size() + 1), Characters(urls::grammar::alpha_chars) + "/?");
  const urls::url_view parts = urls::parse_relative_ref(escaped).value();
  const std::string rest = *percent_decode(parts.encoded_target());
  Url url{.authority = parts.host()};
  if (scheme == urls::scheme::file) {
    if (rest.empty() || (!url.authority.empty() && url.authority != "localhost"))
      return invalid_config("it names no file of this machine");
    url.path = decode_valid_escapes(rest);
    return url;
  }
  if (url.authority.find('@') != std::string::npos) return invalid_config("it contains a user name");
  url.scheme = scheme == urls::scheme::http ? Url::Scheme::kHttp : Url::Scheme::kHttps;
  url.path = fmt::format("{}{}", rest.starts_with('/') ? "" : "/", rest);
  std::string_view host = url.authority;
  int64_t port = urls::default_port(scheme);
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

// Boost's resolve() would normalise the path, which the server may have signed.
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
  return decode_valid_escapes(text) != text;
}

std::string form_encode(std::string_view text) {
  return urls::encode(text, Characters(urls::grammar::alnum_chars) + ".-*_", {/*space_as_plus_=*/true});
}

}  // namespace moldau::http
