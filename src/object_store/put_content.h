// PutContent: the bytes that a put stores, from memory or from a file. It is read in the pool.
#pragma once
#include "object_store/operation.h"

namespace moldau::object_store {

inline constexpr int64_t kPieceBytes = 1 << 20;    // of one task in the pool
inline constexpr int64_t kBlockBytes = 256 << 10;  // of a buffer, which fits the processor's cache

class PutContent {
 public:
  explicit PutContent(ObjectStore::Put& request)  // takes its content and `inspect`
      : bytes_(std::move(request.bytes)),
        range_(std::move(request.file)),
        inspect_(std::move(request.inspect)) {}

  int64_t size() const { return range_.file ? range_.length : std::ssize(bytes_); }
  StoreStatus read(int64_t position, MutableBytes into) const;
  // Passes the range to Put::inspect and then to `take`, block by block.
  StoreStatus scan(int64_t position, int64_t length, const std::function<StoreStatus(Bytes)>& take) const;

 private:
  std::string bytes_;
  io::FileRange range_;
  std::function<Status(Bytes)> inspect_;
};

}  // namespace moldau::object_store
