// SpareBuffers: the memory of blocks that are on the disk by now, for the next downloads. The allocator would return it to the
// kernel, and each download would fault it in again. Owner: the tier lane.
#pragma once
#include <string>
#include <vector>

#include "io/lane.h"

namespace moldau::tiered {

class SpareBuffers {
 public:
  // Empty, with room for `bytes` if a block of that size is worth it.
  std::string take(size_t bytes) {
    std::string buffer;
    if (bytes > kCapacity || bytes < kCapacity * 3 / 4) return buffer;
    if (!buffers_.empty()) buffer.swap(buffers_.back()), buffers_.pop_back();
    buffer.clear();
    buffer.reserve(kCapacity);
    return buffer;
  }
  void keep(io::Lane& lane, std::string buffer) {
    if (buffer.capacity() != kCapacity || buffers_.size() == kMaxBuffers) return;
    buffers_.push_back(std::move(buffer));
    expiry_ = lane.after(std::chrono::seconds(1), [this] { buffers_.clear(); });
  }
  void close() { expiry_.cancel(); }

 private:
  static constexpr size_t kCapacity = 5 << 20, kMaxBuffers = 6;

  std::vector<std::string> buffers_;
  io::Timer expiry_;
};

}  // namespace moldau::tiered
