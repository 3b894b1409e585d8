#include "log/removed/batch_salvage.h"

#include <algorithm>
#include <limits>

#include "log/state/batch_frame.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

constexpr int64_t kReadAheadBytes = 1 << 20;
constexpr int64_t kMaxBatchBytes = 128 << 20;  // above the default of socket.request.max.bytes

class BatchSalvage {
 public:
  BatchSalvage(const io::File& file, Offset segment, int64_t size, int64_t part_bytes)
      : file_(file), segment_(segment), size_(size), part_bytes_(part_bytes) {}

  io::IoResult<std::vector<SalvagedPart>> run(int64_t at) {
    int64_t budget = (4 * (size_ - at)) + (2 * kMaxBatchBytes);  // for checksums that turn out wrong
    int64_t boundary = at;                                       // a batch is expected here
    while (at < size_ && budget > 0) {
      TRY_ASSIGN(const Bytes head, bytes_at(at, kBatchHeaderSize));
      const auto frame = parse_batch_frame(head.first(std::min(head.size(), kBatchHeaderSize)));
      if (frame && frame->size <= std::min(size_ - at, kMaxBatchBytes) &&
          (at == boundary || fits_segment(*frame))) {
        TRY_ASSIGN(const Bytes batch, bytes_at(at, frame->size));
        if (stored_crc_matches(batch.first(static_cast<size_t>(frame->size)))) {
          add({at, at + frame->size});
          boundary = at += frame->size;
        } else {
          budget -= frame->size;
          ++at;
        }
        continue;
      }
      // No batch has the length 0, so runs of zeros, as in a preallocated segment, can be skipped.
      const int64_t zeros = std::ranges::find_if(head, [](uint8_t byte) { return byte != 0; }) - head.begin();
      at += std::max<int64_t>(1, zeros - static_cast<int64_t>(kBatchOverhead));
    }
    for (; at < size_; at += kReadAheadBytes) add({at, std::min(at + kReadAheadBytes, size_)});
    return std::move(parts_);
  }

 private:
  bool fits_segment(const BatchFrame& frame) const {
    return frame.base_offset >= segment_ &&
           frame.last_offset - segment_ <= std::numeric_limits<int32_t>::max();
  }

  // At least `need` bytes, unless the file ends. `at` never decreases.
  io::IoResult<Bytes> bytes_at(int64_t at, int64_t need) {
    if (std::min(at + need, size_) > window_begin_ + std::ssize(window_)) {
      window_.resize(static_cast<size_t>(std::min(need + kReadAheadBytes, size_ - at)));
      window_begin_ = at;
      TRY(file_.read_at(at, window_));
    }
    return Bytes(window_).subspan(static_cast<size_t>(at - window_begin_));
  }

  void add(SalvagedRange range) {
    if (parts_.empty() || range.end - parts_.back().front().begin > part_bytes_) parts_.emplace_back();
    SalvagedPart& part = parts_.back();
    if (!part.empty() && part.back().end == range.begin)
      part.back().end = range.end;
    else
      part.push_back(range);
  }

  const io::File& file_;
  Offset segment_;
  int64_t size_;
  int64_t part_bytes_;
  std::vector<uint8_t> window_;
  int64_t window_begin_ = 0;
  std::vector<SalvagedPart> parts_;
};

}  // namespace

io::IoResult<std::vector<SalvagedPart>> salvage_batches(const io::File& file, Offset segment, int64_t from,
                                                        int64_t part_bytes) {
  TRY_ASSIGN(const int64_t size, file.size());
  return BatchSalvage(file, segment, size, part_bytes).run(from);
}

}  // namespace moldau
