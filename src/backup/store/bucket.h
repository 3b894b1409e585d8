// Bucket: the objects below a backup's prefix, for code that waits. Several calls may be under way.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace moldau::backup {

class Bucket {
 public:
  struct Entry {
    std::string key;
    int64_t size = 0;
    WallMs modified_ms = 0;  // by the store's clock
  };
  // Waits for a call that has begun; use it once. Errors: RESOURCE_NOT_FOUND if the store works and lacks the object, and otherwise
  // KAFKA_STORAGE_ERROR.
  using Later = std::move_only_function<Result<std::string>()>;

  virtual ~Bucket() = default;
  virtual Later put(std::string key, std::string bytes) = 0;
  virtual Later get(std::string key, int64_t position,
                    int64_t length) = 0;  // fewer bytes come only at the object's end
  virtual Later remove(std::string key) = 0;
  virtual Result<std::vector<Entry>> list(std::string_view prefix) = 0;  // by key
  virtual std::string full_name(std::string_view key) const = 0;         // for people
};

}  // namespace moldau::backup
