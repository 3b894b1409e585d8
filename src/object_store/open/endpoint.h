// The URL of an S3 server, as the configuration gives it.
#pragma once
#include "http/url.h"

namespace moldau::object_store {

// The error does not repeat the text, which may have a password.
inline Result<http::Url> parse_endpoint(std::string_view text) {
  auto url = http::parse_url(text);
  if (url && url->scheme != http::Url::Scheme::kFile && text.find_first_of("?#") == std::string_view::npos)
    return url;
  return invalid_config(
      "rsm.config.storage.s3.endpoint.url must be a URL such as https://HOST:PORT, without a user or a "
      "query.");
}

}  // namespace moldau::object_store
