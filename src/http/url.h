// URLs with the schemes http, https and file, and their escapes.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau::http {

struct Url {
  enum class Scheme { kFile, kHttp, kHttps };
  Scheme scheme = Scheme::kFile;
  std::string authority;  // as written, for the Host header
  std::string host;
  uint16_t port = 0;
  std::string path;  // with the query

  std::string text() const;  // for messages: without the query, which may be secret
};

Result<Url> parse_url(std::string_view text);
// The target of a Location header. It must have the scheme of `from`, so a redirect never leaves TLS or reads a file.
Result<Url> resolve_redirect(const Url& from, std::string_view location);
std::string form_encode(std::string_view text);  // application/x-www-form-urlencoded
// INVALID_REQUEST: a % is not followed by two hexadecimal digits.
Result<std::string> percent_decode(std::string_view text);
bool has_percent_escape(std::string_view text);

}  // namespace moldau::http
