// Loads a key store or a trust store as its settings describe it, with Kafka's rules for which keys go together.
#pragma once
#include "io/file_system.h"
#include "security/tls/settings.h"
#include "security/tls/store_content.h"

namespace moldau::tls {

// The result has at least one key if the store is set.
Result<StoreContent> load_key_store(const StoreSettings& store, io::FileSystem& files);
// The result has at least one trusted certificate if the store is set.
Result<StoreContent> load_trust_store(const StoreSettings& store, io::FileSystem& files);

}  // namespace moldau::tls
