#include "object_store/open/open_store.h"

#include "object_store/directory_store.h"
#include "object_store/open/amazon.h"
#include "object_store/open/credential_chain.h"
#include "object_store/open/endpoint.h"
#include "object_store/s3/driver/s3_store.h"

namespace moldau::object_store {

Result<std::unique_ptr<ports::ObjectStore>> open_store(const config::StoreOptions& options,
                                                       io::Runtime& runtime, io::Lane& lane,
                                                       io::BlockingPool& pool, const std::string& witness) {
  if (!options.root.empty()) return make_directory_store(runtime, lane, pool, {options.root, witness});
  TRY_ASSIGN(const http::Url endpoint, parse_endpoint(options.endpoint));
  S3Parts parts{runtime, lane, pool};
  if (endpoint.scheme == http::Url::Scheme::kHttps) {
    TRY_ASSIGN(parts.tls, store_tls(runtime, options.trusted_certificates));
  }
  parts.credentials = std::make_shared<CredentialChain>(
      CredentialChain::Parts{runtime, lane, pool,
                             transports_by_url(runtime, parts.tls, options.trusted_certificates)},
      CredentialSettings{options.credentials, options.region, aws_environment()});
  return make_s3_store(options, std::move(parts));
}

}  // namespace moldau::object_store
