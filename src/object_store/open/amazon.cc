#include "object_store/open/amazon.h"

#include <unistd.h>

#include "security/tls/transport.h"

namespace moldau::object_store {

config::Properties aws_environment() {
  config::Properties variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    if (text.contains('=') && (text.starts_with("AWS_") || text.starts_with("HOME=")))
      variables.emplace(text.substr(0, text.find('=')), text.substr(text.find('=') + 1));
  }
  return variables;
}

Result<std::shared_ptr<io::Transport>> store_tls(io::Runtime& runtime, const std::string& trusted) {
  auto context = tls::Context::load({.trust_store = {.is_pem = !trusted.empty(), .location = trusted}},
                                    {.connects = true}, runtime.files());
  if (!context) return invalid_config("TLS for the store: " + context.error().message);
  return std::make_shared<tls::Transport>(runtime, *std::move(context));
}

std::function<Result<io::Transport*>(const http::Url&)> transports_by_url(
    io::Runtime& runtime, std::shared_ptr<io::Transport> secure, std::string trusted) {
  return [&runtime, secure = std::move(secure),
          trusted = std::move(trusted)](const http::Url& url) mutable -> Result<io::Transport*> {
    if (url.scheme != http::Url::Scheme::kHttps) return &runtime.transport();
    if (!secure) {
      TRY_ASSIGN(secure, store_tls(runtime, trusted));
    }
    return secure.get();
  };
}

}  // namespace moldau::object_store
