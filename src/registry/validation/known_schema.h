// KnownSchema: what a broker needs to check the records that name one schema. Immutable but for one flag, so any thread may use it.
#pragma once
#include <absl/container/flat_hash_set.h>

#include <atomic>
#include <memory>
#include <string>

#include "base/persistent_map.h"
#include "formats/serde/schema_name.h"

namespace moldau::registry {

struct KnownSchema {
  // Null if `body`, a response of kValidationPath, is not one. It compiles the schema, so call it in the pool.
  static std::shared_ptr<const KnownSchema> read(std::string_view body);

  Result<std::shared_ptr<const Codec>> codec;
  bool is_encrypted = false;  // a rule encodes the whole payload
  absl::flat_hash_set<std::string> subjects;
  size_t bytes = 0;                          // of the response
  size_t hash = 0;                           // likewise
  mutable std::atomic<bool> is_used = true;  // since the cache last asked
};

using KnownSchemas = PersistentMap<SchemaName, std::shared_ptr<const KnownSchema>>;

}  // namespace moldau::registry
