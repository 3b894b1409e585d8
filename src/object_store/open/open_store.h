// Opens the configured store, with its TLS and its credentials, for a node or a command.
#pragma once
#include "config/tier/tier_options.h"
#include "io/runtime.h"
#include "ports/object_store.h"

namespace moldau::object_store {

// Sends no request. It reads the trusted certificates; INVALID_CONFIG if they or the endpoint are unusable.
// Any thread may call it. The store is used and destroyed on `lane`, and its file calls run in `pool`.
// `witness`: as in DirectoryOptions.
Result<std::unique_ptr<ports::ObjectStore>> open_store(const config::StoreOptions& options,
                                                       io::Runtime& runtime, io::Lane& lane,
                                                       io::BlockingPool& pool,
                                                       const std::string& witness = {});

}  // namespace moldau::object_store
