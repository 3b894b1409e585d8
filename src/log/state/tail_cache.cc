#include "log/state/tail_cache.h"

#include <algorithm>
#include <cstring>

namespace moldau {

// One append must not displace most others.
bool TailCache::accepts(size_t size) const {
  return size <= static_cast<size_t>(kMaxAppend) && sizeof(Header) + size <= capacity_ / 4;
}

uint64_t TailCache::add(Bytes bytes, uint64_t previous) {
  if (!ring_) ring_ = std::make_unique_for_overwrite<uint8_t[]>(capacity_);
  const size_t size = sizeof(Header) + bytes.size();
  size_t at = head_ % capacity_;
  if (size > capacity_ - at) {  // an entry does not wrap around
    head_ += capacity_ - at;
    at = 0;
  }
  const Header header{previous, static_cast<int64_t>(bytes.size())};
  std::memcpy(ring_.get() + at, &header, sizeof header);
  std::memcpy(ring_.get() + at + sizeof header, bytes.data(), bytes.size());
  head_ += size;
  return head_ - size;
}

const uint8_t* TailCache::find(uint64_t address) const {
  return head_ - address <= capacity_ ? ring_.get() + address % capacity_ : nullptr;
}

void CachedTail::on_read(TailCache& cache) {
  if (cache_ != &cache) forget();
  cache_ = &cache;
  left_to_copy_ = TailCache::kMaxRange;
}

void CachedTail::on_append(int64_t position, Bytes bytes) {
  if (!cache_ || bytes.empty()) return;
  const auto size = static_cast<int64_t>(bytes.size());
  if (size > left_to_copy_ || !cache_->accepts(bytes.size())) return leave();
  left_to_copy_ -= size;
  if (position != end_) begin_ = position;
  newest_ = cache_->add(bytes, newest_);
  end_ = position + size;
}

Buffer CachedTail::read(int64_t position, int64_t length) const {
  if (length <= 0 || position < begin_ || length > end_ - position || end_ - position > TailCache::kMaxRange)
    return {};
  Buffer out;
  uint64_t address = newest_;
  for (int64_t end = end_; end > position;) {
    const uint8_t* entry = cache_->find(address);
    if (!entry) return {};
    if (out.empty()) out = Buffer::allocate(static_cast<size_t>(length));
    TailCache::Header header{};
    std::memcpy(&header, entry, sizeof header);
    const int64_t begin = end - header.size;
    const int64_t from = std::max(begin, position), to = std::min(end, position + length);
    if (from < to)
      std::memcpy(out.data() + (from - position), entry + sizeof header + (from - begin),
                  static_cast<size_t>(to - from));
    end = begin;
    address = header.previous;
  }
  return out;
}

}  // namespace moldau
