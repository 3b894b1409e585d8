// StreamCheck: verifies a segment's bytes on their way to the store, because a second read of a file may differ from the one that
// was checked.
#pragma once
#include <array>

#include "base/result.h"
#include "log/state/leader_epochs.h"
#include "record/batch_header.h"

namespace moldau::tiered {

class StreamCheck {
 public:
  StreamCheck(Offset base, Offset end, int64_t size, LeaderEpochs epochs)
      : min_offset_(base), end_(end), size_(size), epochs_(std::move(epochs)) {}

  // Takes the next piece, of any length. CORRUPT_MESSAGE ends the check.
  Status add(Bytes piece);

 private:
  Status begin_batch();
  void extend_crc(Bytes part);
  Status end_batch();
  Status damaged() const;

  Offset min_offset_;
  Offset end_;
  int64_t size_;
  LeaderEpochs epochs_;
  int64_t other_epochs_ = 0;  // batches that contradict them
  int64_t batch_position_ = 0;
  std::array<uint8_t, kBatchHeaderSize> head_{};
  size_t head_bytes_ = 0;
  size_t body_left_ = 0;
  uint32_t crc_ = 0;
};

}  // namespace moldau::tiered
