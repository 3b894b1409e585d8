#include "object_store/open/open_store.h"

#include <unistd.h>

#include "object_store/directory_store.h"
#include "object_store/open/credential_chain.h"
#include "object_store/open/endpoint.h"
#include "object_store/s3/driver/s3_store.h"
#include "security/tls/transport.h"

namespace moldau::object_store {
namespace {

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

}  // namespace

Result<std::unique_ptr<ports::ObjectStore>> open_store(const config::StoreOptions& options,
                                                       io::Runtime& runtime, io::Lane& lane,
                                                       io::BlockingPool& pool, const std::string& witness) {
  if (!options.root.empty()) return make_directory_store(runtime, lane, pool, {options.root, witness});
  TRY_ASSIGN(const http::Url endpoint, parse_endpoint(options.endpoint));
  S3Parts parts{runtime, lane, pool};
  if (endpoint.scheme == http::Url::Scheme::kHttps) {
    TRY_ASSIGN(parts.tls, store_tls(runtime, options.trusted_certificates));
  }
  auto transport_for = [&runtime, secure = parts.tls, trusted = options.trusted_certificates](
                           const http::Url& url) mutable -> Result<io::Transport*> {
    if (url.scheme != http::Url::Scheme::kHttps) return &runtime.transport();
    if (!secure) {
      TRY_ASSIGN(secure, store_tls(runtime, trusted));
    }
    return secure.get();
  };
  parts.credentials = std::make_shared<CredentialChain>(
      CredentialChain::Parts{runtime, lane, pool, std::move(transport_for)},
      CredentialSettings{options.credentials, options.region, aws_environment()});
  return make_s3_store(options, std::move(parts));
}

}  // namespace moldau::object_store
