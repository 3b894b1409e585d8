#include "tiered/read/block.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "log/state/batch_frame.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau::tiered {
namespace {

Bytes bytes_at(Bytes bytes, int64_t position, int64_t max_length) {
  const Bytes rest = bytes.subspan(std::min(static_cast<size_t>(position), bytes.size()));
  return rest.first(std::min(rest.size(), static_cast<size_t>(max_length)));
}

std::optional<BatchFrame> frame_in(Bytes bytes, int64_t position) {
  return parse_batch_frame(bytes_at(bytes, position, kBatchHeaderSize));
}

uint32_t add_header(uint32_t sum, Bytes batch) {
  return crc32c_extend(sum, bytes_at(batch, 0, kCrcCoverageStart));
}

// No checksum covers a batch's base offset and leader epoch, so its neighbours and the metadata must confirm them.
struct Neighbourhood {
  const RemoteSegment& segment;
  BlockStart start;
  BatchFrame frame;
  std::optional<BatchFrame> before, after;

  bool has_wrong_offset() const {
    if (frame.base_offset < segment.start_offset || frame.last_offset > segment.end_offset) return true;
    if (!start.exact) {
      if (frame.last_offset == start.offset) return false;
      if (start.position + frame.size == segment.size_bytes) return frame.last_offset != segment.end_offset;
      return !after || after->base_offset != frame.next_offset();
    }
    if (frame.base_offset <= start.offset) return frame.base_offset < start.offset;
    // A topic that was once compacted has gaps.
    return after ? after->base_offset < frame.next_offset()
                 : start.position + frame.size < segment.size_bytes;
  }

  bool contradicts_metadata(const BatchFrame& batch) const {
    return batch.leader_epoch != kNoLeaderEpoch && batch.base_offset >= segment.epochs.front().start &&
           segment.epoch_at(batch.last_offset) != batch.leader_epoch;
  }

  // If two batches agree, the uploader's epoch history was wrong.
  bool has_wrong_epoch() const {
    const auto agrees = [&](const std::optional<BatchFrame>& other) {
      return other && other->leader_epoch == frame.leader_epoch && contradicts_metadata(*other);
    };
    return contradicts_metadata(frame) && !agrees(before) && !agrees(after);
  }

  std::string_view flaw(Bytes batch) const {
    if (!BatchWalk(batch).next().whole()) return "checksum";
    if (has_wrong_offset()) return "base offset";
    return has_wrong_epoch() ? "leader epoch" : "";
  }
};

// Reads a block from memory or from its file.
class BlockBytes {
 public:
  explicit BlockBytes(const Block& block) : block_(block), window_(as_bytes(block.bytes)) {}

  // What comes from the device is verified again.
  bool open(io::FileSystem& files) {
    if (block_.path.empty()) return true;
    file_ = files.open(block_.path, io::OpenMode::kRead).value_or(nullptr);
    if (!file_ || file_->size() != block_.size) return false;
    if (file_->cached(0, block_.size)) return true;
    BatchWalk walk(at(0, block_.size));
    uint32_t sum = 0;
    for (NextBatch batch = walk.next(); batch.whole(); batch = walk.next())
      sum = add_header(sum, batch.bytes);
    return static_cast<int64_t>(walk.position()) == block_.size && sum == block_.header_sum;
  }
  const std::shared_ptr<io::File>& file() const { return file_; }

  // Positions ascend. Returns fewer bytes at the end and after an error.
  Bytes at(int64_t position, int64_t length) {
    constexpr int64_t kMinRead = 4096;
    if (file_ && std::min(position + length, block_.size) > window_position_ + std::ssize(window_)) {
      buffer_.resize(static_cast<size_t>(std::max(length, kMinRead)));
      window_ = Bytes(buffer_).first(file_->read_at(position, buffer_).value_or(0));
      window_position_ = position;
    }
    return bytes_at(window_, position - window_position_, length);
  }

  std::optional<BatchFrame> frame_at(int64_t position) {
    const auto frame = parse_batch_frame(at(position, kBatchHeaderSize));
    return frame && position + frame->size <= block_.size ? frame : std::nullopt;
  }

  // The start of the first batch from `from` on that reaches `offset` or ends after `max_position`.
  std::optional<BlockStart> seek(BlockStart from, Offset offset, int64_t max_position) {
    for (const BlockStart& mark : block_.marks)
      if (mark.position > from.position && mark.position <= max_position && mark.offset <= offset)
        from = mark;
    while (from.position < block_.size) {
      const auto frame = frame_at(from.position);
      if (!frame) return std::nullopt;
      if (frame->last_offset >= offset || from.position + frame->size > max_position) break;
      from = {from.position + frame->size, frame->next_offset(), true};
    }
    return from;
  }

 private:
  const Block& block_;
  std::shared_ptr<io::File> file_;
  std::vector<uint8_t> buffer_;
  Bytes window_;
  int64_t window_position_ = 0;
};

bool improves_answer(const TimeScan& scan, const ports::OffsetAnswer& found, WallMs timestamp) {
  return found.offset < Offset(0) ? timestamp >= scan.timestamp : scan.largest && timestamp > found.timestamp;
}

// False if the records cannot be read.
bool scan_batch_times(RecordReader& reader, Bytes batch, const BatchFrame& frame, const TimeScan& scan,
                      ports::OffsetAnswer& found) {
  const auto visit = [&](const RecordSummary& record) {
    if (record.offset >= scan.from && record.offset < scan.below &&
        improves_answer(scan, found, record.timestamp))
      found = {ErrorCode::kNone, record.timestamp, record.offset, frame.leader_epoch};
    return Visit::kNext;
  };
  const auto outcome = frame.magic == kMagic2 ? reader.scan(BatchHeader(batch.data()), visit)
                                              : reader.for_each_stored(batch, visit);
  return outcome.ok();
}

}  // namespace

BlockCheck check_block(const RemoteSegment& segment, const BlockStart& start, std::string bytes,
                       int64_t limit) {
  const int64_t mark_interval = internal_limit("tier: bytes between marks", int64_t{128} << 10);
  BlockCheck check;
  Block& block = check.block;
  Neighbourhood at{segment, start, {}, std::nullopt, frame_in(as_bytes(bytes), 0)};
  while (block.size < limit) {
    if (!at.after || at.start.position + at.after->size > segment.size_bytes) {
      check.damage = fmt::format("no batch begins at byte {}", at.start.position);
      break;
    }
    at.frame = *at.after;
    if (block.size + at.frame.size > limit) {
      check.needed_bytes = at.frame.size;
      break;
    }
    at.after = frame_in(as_bytes(bytes), block.size + at.frame.size);
    const Bytes batch = bytes_at(as_bytes(bytes), block.size, at.frame.size);
    if (const std::string_view flaw = at.flaw(batch); !flaw.empty()) {
      check.damage = fmt::format("the batch at byte {} has a wrong {}", at.start.position, flaw);
      if (at.after)
        check.resume = BlockStart{at.start.position + at.frame.size, at.after->base_offset, false};
      break;
    }
    if (block.marks.empty() || block.size - block.marks.back().position >= mark_interval)
      block.marks.push_back({block.size, at.start.exact ? at.start.offset : at.frame.base_offset, true});
    if (at.frame.magic == kMagic2 && BatchHeader(batch.data()).is_transactional())
      block.has_transactions = true;
    block.header_sum = add_header(block.header_sum, batch);
    block.size += at.frame.size;
    block.end = at.frame.next_offset();
    at.start = {start.position + block.size, block.end, true};
    at.before = at.frame;
  }
  bytes.resize(static_cast<size_t>(block.size));
  if (bytes.capacity() > bytes.size() + bytes.size() / 2) bytes.shrink_to_fit();
  block.bytes = std::move(bytes);
  return check;
}

std::optional<ports::RemoteRecords> slice_block(io::FileSystem& files, const Block& block,
                                                const SliceLimits& limits) {
  using State = ports::RemoteRecords::State;
  ASSERT(limits.from < block.end, "BlockHasOffset");
  BlockBytes bytes(block);
  if (!bytes.open(files)) return std::nullopt;
  const auto begin = bytes.seek(block.marks.front(), limits.from, block.size);
  const auto first = begin ? bytes.frame_at(begin->position) : std::nullopt;
  if (!first) return std::nullopt;
  if (first->base_offset >= limits.below && !first->wrapper)
    return ports::RemoteRecords{.state = State::kGap};
  const int64_t allowed = std::max(limits.max_bytes, limits.min_one_message ? first->size : 0);
  const auto end = bytes.seek(*begin, limits.below, begin->position + allowed);
  if (!end) return std::nullopt;
  ports::RemoteRecords slice{.state = State::kRead, .end = limits.from};
  if (end->position == begin->position) return slice;
  slice.records = {bytes.file(), begin->position, end->position - begin->position};
  if (!bytes.file()) slice.copy = Buffer::copy_of(bytes.at(begin->position, slice.records.length));
  slice.first_batch_bytes = first->size;
  slice.end = end->offset;
  return slice;
}

std::optional<TimeScanned> scan_block(io::FileSystem& files, const Block& block, TimeScan scan) {
  BlockBytes bytes(block);
  if (!bytes.open(files)) return std::nullopt;
  TimeScanned scanned;
  RecordReader reader(RecordLimits::stored());
  for (int64_t position = 0; position < block.size;) {
    const auto frame = bytes.frame_at(position);
    if (!frame) return std::nullopt;
    if (scan.mark && frame->last_offset >= scan.mark->offset) {
      scanned.mark_is_wrong = frame->max_timestamp != scan.mark->timestamp;
      scan.mark.reset();
    }
    if (frame->last_offset >= scan.from && improves_answer(scan, scanned.found, frame->max_timestamp)) {
      const Bytes batch = bytes.at(position, frame->size);
      if (std::ssize(batch) != frame->size) return std::nullopt;
      if (!scan_batch_times(reader, batch, *frame, scan, scanned.found))
        return TimeScanned{{.error = ErrorCode::kKafkaStorageError}};
    }
    position += frame->size;
  }
  return scanned;
}

}  // namespace moldau::tiered
