#include "object_store/put_content.h"

#include <algorithm>

#include "base/assert.h"

namespace moldau::object_store {

StoreStatus PutContent::read(int64_t position, MutableBytes into) const {
  ASSERT(position >= 0 && position + std::ssize(into) <= size(), "a put reads only its content");
  if (!range_.file) {
    std::ranges::copy(as_bytes(bytes_).subspan(static_cast<size_t>(position), into.size()), into.begin());
    return {};
  }
  const auto count = range_.file->read_at(range_.position + position, into);
  if (count == into.size()) return {};
  return store_failure(
      StoreError::Cause::kLocalFile,
      count ? range_.file->path() + " ends before the bytes to upload" : count.error().message);
}

StoreStatus PutContent::scan(int64_t position, int64_t length,
                             const std::function<StoreStatus(Bytes)>& take) const {
  const Buffer buffer = Buffer::allocate(static_cast<size_t>(std::min(length, kBlockBytes)));
  for (int64_t at = 0; at < length; at += kBlockBytes) {
    const MutableBytes block = buffer.span().first(static_cast<size_t>(std::min(length - at, kBlockBytes)));
    TRY(read(position + at, block));
    if (const Status sound = inspect_ ? inspect_(block) : Status(); !sound)
      return store_failure(StoreError::Cause::kLocalFile, sound.error().message);
    TRY(take(block));
  }
  return {};
}

}  // namespace moldau::object_store
