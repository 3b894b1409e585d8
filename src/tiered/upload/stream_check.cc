#include "tiered/upload/stream_check.h"

#include <isa-l/crc.h>

#include <algorithm>

#include "base/crc32c.h"
#include "record/legacy_message.h"

namespace moldau::tiered {

Status StreamCheck::add(Bytes piece) {
  while (!piece.empty()) {
    const bool in_head = head_bytes_ < kCrcCoverageStart;
    const Bytes part =
        piece.first(std::min(piece.size(), in_head ? kCrcCoverageStart - head_bytes_ : body_left_));
    piece = piece.subspan(part.size());
    const Bytes kept = part.first(std::min(part.size(), head_.size() - head_bytes_));
    std::ranges::copy(kept, head_.data() + head_bytes_);
    head_bytes_ += kept.size();
    if (in_head) {
      if (head_bytes_ == kCrcCoverageStart) TRY(begin_batch());
      continue;
    }
    extend_crc(part);
    body_left_ -= part.size();
    if (body_left_ == 0) TRY(end_batch());
  }
  return {};
}

void StreamCheck::extend_crc(Bytes part) {
  crc_ = BatchHeader(head_.data()).magic() == kMagic2 ? crc32c_extend(crc_, part)
                                                      : crc32_gzip_refl(crc_, part.data(), part.size());
}

// The checksum omits the base offset and the leader epoch.
Status StreamCheck::end_batch() {
  const BatchHeader header(head_.data());
  if (header.magic() == kMagic2) {
    if (header.crc() != crc_ || header.last_offset() >= end_) return damaged();
    min_offset_ = header.next_offset();
    const LeaderEpoch epoch = header.leader_epoch();
    if (epoch != kNoLeaderEpoch && epochs_.epoch_for_offset(header.last_offset()).value_or(epoch) != epoch)
      ++other_epochs_;
  } else if (LegacyHeader(head_.data()).crc() != crc_) {
    return damaged();  // also a batch whose magic byte has flipped from 2 to 0
  }
  batch_position_ += static_cast<int64_t>(header.size());
  head_bytes_ = 0;
  // Several show that the history is wrong. No repair would change them, so the upload would never succeed.
  if (batch_position_ == size_ && other_epochs_ == 1)
    return fail(ErrorCode::kCorruptMessage, "the leader epoch of a batch is damaged");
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
  if (header.magic() != kMagic2) extend_crc(Bytes(head_).first(kCrcCoverageStart).subspan(kMagicOffset));
  return {};
}

Status StreamCheck::damaged() const {
  return fail(ErrorCode::kCorruptMessage,
              "the batch at position " + std::to_string(batch_position_) + " is damaged");
}

}  // namespace moldau::tiered
