#include "share/driver/batch_scan.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>

#include "base/planted_bug.h"
#include "record/batch_walk.h"
#include "replication/partition/lane_fetch.h"

namespace moldau::delivery {
namespace {

// Returns bytes from memory or from the file, where one read serves many small batches.
class BlockReader {
 public:
  explicit BlockReader(const ports::FetchOutcome& read) : range_(read.records) {
    if (!range_.file) block_ = Bytes(read.copy).first(static_cast<size_t>(range_.length));
  }

  // At least `length` bytes, except at the end of the range and after an error. Positions ascend.
  Bytes at(int64_t position, int64_t length) {
    constexpr int64_t kBlockSize = 32 << 10;
    const int64_t left = range_.length - position;
    if (position + std::min(left, length) > block_position_ + std::ssize(block_)) {
      buffer_.resize(static_cast<size_t>(std::min(left, std::max(length, kBlockSize))));
      block_ = Bytes(buffer_).first(range_.file->read_at(range_.position + position, buffer_).value_or(0));
      block_position_ = position;
    }
    return block_.subspan(static_cast<size_t>(position - block_position_));
  }

 private:
  const io::FileRange& range_;
  std::vector<uint8_t> buffer_;
  Bytes block_;
  int64_t block_position_ = 0;
};

class AbortFilter {
 public:
  explicit AbortFilter(std::vector<ports::AbortedRange> aborted) : ahead_(std::move(aborted)) {
    std::ranges::sort(ahead_, std::greater(), &ports::AbortedRange::first_offset);
  }

  // Call it for every batch, in order.
  bool is_aborted(const BatchHeader& batch) {
    for (; !ahead_.empty() && ahead_.back().first_offset <= batch.last_offset(); ahead_.pop_back())
      open_.insert(ahead_.back().producer_id);
    if (batch.is_control()) open_.erase(batch.producer_id());
    if (is_planted(PlantedBug::kDeliversAbortedRecord)) return false;
    return batch.is_transactional() && open_.contains(batch.producer_id());
  }

 private:
  std::vector<ports::AbortedRange> ahead_;
  absl::flat_hash_set<ProducerId> open_;
};

// `next`: the offset after the previous batch.
std::optional<LogBatch> parse_log_batch(Bytes bytes, Offset next, Offset readable_end, AbortFilter& filter) {
  if (bytes.size() <= kMagicOffset) return std::nullopt;
  const BatchHeader header(bytes.data());
  const int64_t size = int64_t{kBatchOverhead} + header.batch_length();
  const int64_t min_size = is_legacy(bytes) ? int64_t{kBatchOverhead} + min_legacy_length(header.magic())
                                            : int64_t{kBatchHeaderSize};
  if (std::min<int64_t>(size, std::ssize(bytes)) < min_size || header.base_offset() >= readable_end)
    return std::nullopt;
  if (is_legacy(bytes)) {
    const LegacyHeader message(bytes.data());  // a wrapper has only its last offset
    return LogBatch{.first = message.is_wrapper() ? next : message.offset(),
                    .end = message.offset() + 1,
                    .size = size,
                    .timestamp = message.timestamp()};
  }
  if (header.last_offset_delta() < 0) return std::nullopt;
  return LogBatch{
      .first = header.base_offset(),
      .end = header.next_offset(),
      .deliverable = !filter.is_aborted(header) && !header.is_control() && header.record_count() > 0,
      .size = size,
      .timestamp = header.max_timestamp()};
}

}  // namespace

void read_log(PartitionLane& lane, const ports::FetchPart& part, bool read_committed,
              std::shared_ptr<ports::ResponseFiles> files, ports::FetchDone done) {
  auto request = std::make_shared<ports::FetchRequest>();
  request->parts = {part};
  request->max_bytes = part.max_bytes;
  request->read_committed = read_committed;
  request->files = std::move(files);
  LaneFetch::start(lane, std::move(request), {0}, true, std::move(done));
}

std::vector<LogBatch> scan_batches(const ports::FetchOutcome& read, const Window::Wanted& wanted) {
  std::vector<LogBatch> batches;
  BlockReader bytes(read);
  AbortFilter filter(read.aborted);
  Offset next = wanted.first;
  int64_t missing = wanted.length;
  // No checksum covers a base offset. A gap is real only if the batch after it fits its successor. Log::read checks the first batch.
  bool ends_after_unproven_gap = false;
  for (int64_t position = 0; position < read.records.length; position += batches.back().size) {
    std::optional<LogBatch> batch =
        parse_log_batch(bytes.at(position, kBatchHeaderSize), next, read.readable_end, filter);
    if (!batch || batch->end <= next || batch->end > read.readable_end ||
        (position > 0 && batch->first < next))
      break;
    ends_after_unproven_gap = false;
    if (batch->size > read.records.length - position || (batch->deliverable && missing <= 0)) break;
    // Log::read trusts the cached tail. A consumer would reject a damaged batch, although other replicas have it intact.
    if (!BatchWalk(bytes.at(position, batch->size)).next().whole()) break;
    if (batch->deliverable) missing -= batch->end - std::max(batch->first, next);
    ends_after_unproven_gap = position > 0 && batch->first > next;
    next = batch->end;
    batch->position = position;
    batches.push_back(*batch);
  }
  if (ends_after_unproven_gap) batches.pop_back();
  return batches;
}

}  // namespace moldau::delivery
