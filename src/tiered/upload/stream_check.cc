#include "tiered/upload/stream_check.h"

#include <algorithm>

#include "base/crc32c.h"

namespace moldau::tiered {

Status StreamCheck::add(Bytes piece) {
  const BatchHeader header(head_.data());
  while (!piece.empty()) {
    const bool in_head = head_bytes_ < head_.size();
    const Bytes part = piece.first(std::min(piece.size(), in_head ? head_.size() - head_bytes_ : body_left_));
    piece = piece.subspan(part.size());
    if (in_head) {
      std::ranges::copy(part, head_.data() + head_bytes_);
      head_bytes_ += part.size();
      if (head_bytes_ == head_.size()) TRY(begin_batch());
      continue;
    }
    crc_ = crc32c_extend(crc_, part);
    body_left_ -= part.size();
    if (body_left_ > 0) continue;
    if (header.magic() == kMagic2 && header.crc() != crc_) return damaged();
    batch_position_ += static_cast<int64_t>(header.size());
    head_bytes_ = 0;
  }
  return {};
}

Status StreamCheck::begin_batch() {
  constexpr auto kHead = static_cast<int64_t>(kCrcCoverageStart);
  const BatchHeader header(head_.data());
  const int64_t bytes = int64_t{kBatchOverhead} + header.batch_length();
  const int64_t after = size_ - batch_position_ - bytes;
  if (bytes <= kHead || (after != 0 && after <= kHead) || header.magic() < 0 || header.magic() > kMagic2 ||
      header.base_offset() < min_offset_ || header.base_offset() >= end_)
    return damaged();
  min_offset_ = header.base_offset() + int64_t{1};
  body_left_ = static_cast<size_t>(bytes - kHead);
  crc_ = 0;
  return {};
}

Status StreamCheck::damaged() const {
  return fail(ErrorCode::kCorruptMessage,
              "the batch at position " + std::to_string(batch_position_) + " is damaged");
}

}  // namespace moldau::tiered
