#include "log/walk/segment_walk.h"

#include <isa-l/crc.h>

#include <algorithm>

#include "base/crc32c.h"
#include "base/reader.h"
#include "io/bad_blocks.h"
#include "log/state/producer_state.h"
#include "log/state/segment_names.h"
#include "record/record.h"

namespace moldau {
namespace {

constexpr int64_t kWalkPageBytes = 4096;
constexpr int64_t kUnlikelyBatchBytes = 8 << 20;
constexpr std::string_view kUnreadableBatch = "the disk cannot read it";

uint32_t stored_sum(const BatchFrame& frame, Bytes head) {
  return frame.magic == kMagic2 ? BatchHeader(head.data()).crc()
                                : load_be<uint32_t>(head.data() + kBatchOverhead);
}

}  // namespace

io::IoResult<std::shared_ptr<io::File>> open_if_present(io::FileSystem& files, const std::string& path,
                                                        io::OpenMode mode) {
  auto file = files.open(path, mode);
  if (file || file.error().kind != io::IoError::Kind::kNotFound) return file;
  TRY_ASSIGN(const bool has_directory, files.exists(parent_directory(path)));
  if (has_directory) return nullptr;
  return file;
}

SegmentWalk::SegmentWalk(JudgeRules rules, int64_t from, int64_t to, BatchJudge::Visitor visitor)
    : judge_(std::move(rules), from, std::move(visitor)),
      position_(from),
      to_(to),
      search_budget_((4 * (to - from)) + (256 << 20)),
      end_budget_(std::min(2 * (to - from), 8 * kUnlikelyBatchBytes)) {
  block_bytes_ = std::clamp(to - from, kWalkPageBytes, block_bytes_);
}

void SegmentWalk::limit_to(int64_t end) {
  limit_ = end;
  block_bytes_ = std::clamp(end - position_ + kWalkPageBytes, kWalkPageBytes, block_bytes_);
}

// At least `need` bytes, unless the file ends.
io::IoResult<Bytes> SegmentWalk::bytes_at(int64_t position, int64_t need) {
  if (!file_ || position >= to_) return Bytes();
  if (position < block_begin_ || std::min(position + need, to_) > block_end_) {
    if (!block_) block_ = std::make_unique_for_overwrite<uint8_t[]>(static_cast<size_t>(block_bytes_));
    const int64_t wanted = std::min(position >= limit_ ? kWalkPageBytes : block_bytes_, to_ - position);
    if (only_cache_ && !file_->cached(position, wanted))
      return std::unexpected(io::IoError{io::IoError::Kind::kBusy, {}});
    const MutableBytes into(block_.get(), static_cast<size_t>(wanted));
    TRY_ASSIGN(const io::PartialRead read, io::read_past_bad_blocks(*file_, position, into, bypass_cache_));
    bad_blocks_.insert(read.bad_blocks.begin(), read.bad_blocks.end());
    if (bad_blocks_.size() > io::kMaxBadBlocks) return std::unexpected(io::too_many_bad_blocks(*file_));
    block_begin_ = position, block_end_ = position + static_cast<int64_t>(read.bytes);
    bytes_read_ += static_cast<int64_t>(read.bytes);
    copy_block();
  }
  return Bytes(block_.get() + (position - block_begin_), static_cast<size_t>(block_end_ - position));
}

void SegmentWalk::copy_block() {
  const int64_t from = std::max(block_begin_, copy_begin_),
                to = std::min(block_end_, copy_begin_ + std::ssize(copy_));
  if (from >= to || from > copied_end_) return;
  std::copy_n(block_.get() + (from - block_begin_), to - from, copy_.data() + (from - copy_begin_));
  copied_end_ = std::max(copied_end_, to);
}

bool SegmentWalk::is_unreadable(int64_t position, int64_t length) const {
  const auto block = bad_blocks_.upper_bound(position - io::kBadBlockBytes);
  return block != bad_blocks_.end() && *block < position + length;
}

io::IoResult<bool> SegmentWalk::sum_matches(int8_t magic, int64_t position, int64_t end, uint32_t stored) {
  uint32_t crc = 0;
  for (int64_t at = position + static_cast<int64_t>(magic == kMagic2 ? kCrcCoverageStart : kMagicOffset);
       at < end;) {
    TRY_ASSIGN(Bytes part, bytes_at(at, 1));
    if (part.empty()) return false;
    part = part.first(std::min(part.size(), static_cast<size_t>(end - at)));
    crc = magic == kMagic2 ? crc32c_extend(crc, part) : crc32_gzip_refl(crc, part.data(), part.size());
    at += std::ssize(part);
  }
  if (bad_ && crc != stored) search_budget_ -= end - position;
  return crc == stored;
}

io::IoResult<bool> SegmentWalk::is_boundary(int64_t position) {
  if (position == to_) return true;
  TRY_ASSIGN(const Bytes head, bytes_at(position, kBatchHeaderSize));
  const auto frame = parse_batch_frame(head);
  return frame && judge_.may_follow(*frame) && position + frame->size <= to_;
}

io::IoStatus SegmentWalk::read_through(int64_t end) {
  while (block_end_ < end) {
    TRY_ASSIGN(const Bytes part, bytes_at(block_end_, 1));
    if (part.empty()) break;
  }
  return {};
}

// Moves over the batch at the position, or returns what is wrong with it.
io::IoResult<std::string_view> SegmentWalk::take_batch() {
  TRY_ASSIGN(const Bytes head, bytes_at(position_, kBatchHeaderSize));
  if (head.empty()) return file_ ? "the file is too short" : "the file is missing";
  const auto frame = parse_batch_frame(head);
  if (!frame) return is_unreadable(position_, kBatchHeaderSize) ? kUnreadableBatch : "no batch begins there";
  ScannedBatch batch{.frame = *frame, .position = position_};
  if (batch.end_position() > to_) return "the batch is incomplete";
  if (frame->magic == kMagic2) std::copy_n(head.data(), kBatchHeaderSize, batch.header);
  const uint32_t stored = stored_sum(*frame, head);
  if (batch.end_position() <= limit_ && !skips_checksums_) {
    TRY_ASSIGN(const bool matches, sum_matches(frame->magic, position_, batch.end_position(), stored));
    if (!matches && !is_unreadable(position_, frame->size)) return "the checksum is wrong";
  }
  // Also if the lost bytes were zeros, or only a part of the batch is served: sending them would fail.
  if (position_ < limit_ && batch.end_position() > limit_) TRY(read_through(limit_));
  if (is_unreadable(position_, frame->size)) return kUnreadableBatch;
  if (limit_ == INT64_MAX && BatchHeader(batch.header).is_control() && frame->size <= kWalkPageBytes) {
    TRY_ASSIGN(const Bytes whole, bytes_at(position_, frame->size));
    if (std::ssize(whole) >= frame->size) batch.marker = end_transaction_marker(BatchHeader(whole.data()));
  }
  if (unjudged_)
    unjudged_(batch);
  else
    judge_.add(batch);
  position_ = batch.end_position();
  bad_.reset();
  return std::string_view();
}

// Where the records of the bad batch at the position end, or 0. The fields of each must add up to its length, because a damaged
// length may point into a value.
io::IoResult<int64_t> SegmentWalk::end_of_records() {
  TRY_ASSIGN(const Bytes head, bytes_at(position_, kBatchHeaderSize));
  const BatchHeader header(head.data());
  if (head.size() < kBatchHeaderSize || header.codec() != Codec::kNone || header.record_count() <= 0)
    return 0;
  int64_t at = position_ + static_cast<int64_t>(kBatchHeaderSize);
  for (int32_t left = header.record_count(); left > 0; --left) {
    TRY_ASSIGN(const Bytes prefix, bytes_at(at, kMaxVarint32));
    const int32_t length = Reader(prefix).varint();
    if (length <= 0 || length > std::min(block_bytes_, search_budget_)) return 0;
    search_budget_ -= length;
    at += varint_size(length);
    TRY_ASSIGN(const Bytes body, bytes_at(at, length));
    RecordView record;
    if (std::ssize(body) < length || body.front() != 0 ||
        !parse_record_body(body.data(), body.data() + length, record))
      return 0;
    at += length;
  }
  TRY_ASSIGN(const bool lands, is_boundary(at));
  return lands ? at : 0;
}

// Where the checksum of the bad batch at the position matches, or 0. It does not cover the length and the magic.
io::IoResult<int64_t> SegmentWalk::end_by_sum() {
  TRY_ASSIGN(const Bytes head, bytes_at(position_, kBatchHeaderSize));
  if (head.size() < kBatchHeaderSize || BatchHeader(head.data()).record_count() <= 0) return 0;
  const uint32_t stored = BatchHeader(head.data()).crc();
  const int64_t last = position_ + std::min(kUnlikelyBatchBytes, end_budget_);
  uint32_t crc = crc32c(head.first(kBatchHeaderSize).subspan(kCrcCoverageStart));
  for (int64_t at = position_ + static_cast<int64_t>(kBatchHeaderSize); at < last; --end_budget_) {
    TRY_ASSIGN(const Bytes next, bytes_at(at++, 1));
    if (next.empty()) break;
    crc = crc32c_extend(crc, next.first(1));
    if (crc != stored) continue;
    TRY_ASSIGN(const bool lands, is_boundary(at));
    if (lands) return at;
  }
  return 0;
}

io::IoStatus SegmentWalk::step() {
  TRY_ASSIGN(const std::string_view problem, take_batch());
  if (problem.empty()) return {};
  if (ends_at_damage_ && problem == kUnreadableBatch)
    return std::unexpected(
        io::IoError{io::IoError::Kind::kFailed,
                    file_->path() + ": the disk cannot read the batch at byte " + std::to_string(position_)});
  judge_.add_bad_bytes(position_, problem);
  if (limit_ != INT64_MAX || ends_at_damage_) {
    position_ = to_;
    return {};
  }
  BadBatch bad{.position = position_};
  TRY_ASSIGN(const Bytes head, bytes_at(position_, kBatchHeaderSize));
  if (const auto frame = parse_batch_frame(head)) {
    bad.crc = stored_sum(*frame, head), bad.magic = frame->magic;
    TRY_ASSIGN(const bool lands, is_boundary(position_ + frame->size));
    if (lands) bad.end = position_ + frame->size;
  }
  if (bad.magic == kMagic2 || bad.end == 0) {
    auto by_content = end_of_records();
    if (by_content == 0) by_content = end_by_sum();
    TRY_ASSIGN(const int64_t end, std::move(by_content));
    if (end > 0) bad.end = end;
  }
  bad_ = bad;
  ++position_;
  return {};
}

io::IoStatus SegmentWalk::search() {
  if (position_ == bad_->end) return step();
  TRY_ASSIGN(const Bytes head, bytes_at(position_, kBatchHeaderSize));
  if (head.empty() || search_budget_ <= 0) {
    if (!head.empty() && position_ > bad_->end) searched_end_ = position_;
    position_ = position_ < bad_->end ? bad_->end : to_;
    return {};
  }
  // No batch has the length 0, so a run of zeros, as in a preallocated segment, can be skipped.
  const int64_t zeros = std::ranges::find_if(head, [](uint8_t byte) { return byte != 0; }) - head.begin();
  if (zeros > int64_t{kBatchOverhead}) {
    position_ =
        std::min(position_ + zeros - int64_t{kBatchOverhead}, position_ < bad_->end ? bad_->end : to_);
    return {};
  }
  const auto frame = parse_batch_frame(head);
  bool candidate = frame && judge_.may_follow(*frame) && position_ + frame->size <= to_;
  if (candidate && (frame->magic != kMagic2 || frame->size > kUnlikelyBatchBytes)) {
    search_budget_ -= kWalkPageBytes;
    TRY_ASSIGN(candidate, is_boundary(position_ + frame->size));
  }
  // A record's value may be a batch. Inside the bad batch, another one begins only if the length is what was damaged.
  if (candidate && position_ < bad_->end) {
    TRY_ASSIGN(candidate, sum_matches(bad_->magic, bad_->position, position_, bad_->crc));
  }
  if (candidate) TRY(take_batch());
  if (bad_) ++position_;
  return {};
}

io::IoResult<int64_t> SegmentWalk::run(const io::File* file, int64_t max_bytes) {
  file_ = file;
  bytes_read_ = 0;
  const int64_t begin = position_;
  while (position_ < to_ && judge_.position() < limit_) {
    if (position_ - begin >= std::max<int64_t>(max_bytes, 1) || bytes_read_ - block_bytes_ > max_bytes)
      return bytes_read_;
    TRY(bad_ ? search() : step());
  }
  if (!done_ && position_ >= to_) judge_.finish(to_);
  done_ = true;
  return bytes_read_;
}

}  // namespace moldau
