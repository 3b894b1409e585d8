// An ObjectStore in a bucket of Amazon S3 or a compatible server.
#pragma once
#include "config/tier/tier_options.h"
#include "io/runtime.h"
#include "object_store/credentials.h"
#include "ports/object_store.h"

namespace moldau::object_store {

struct S3Parts {
  io::Runtime& runtime;
  io::Lane& lane;
  io::BlockingPool& pool;              // reads, writes and hashes files
  std::shared_ptr<io::Transport> tls;  // for an https endpoint
  std::shared_ptr<CredentialSource> credentials;
};

// Sends no request. INVALID_CONFIG: the endpoint is unusable.
Result<std::unique_ptr<ports::ObjectStore>> make_s3_store(const config::StoreOptions& options, S3Parts parts);

}  // namespace moldau::object_store
