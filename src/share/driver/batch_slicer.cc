#include "share/driver/batch_slicer.h"

#include <algorithm>

#include "record/batch_builder.h"
#include "record/batch_walk.h"
#include "record/stored_options.h"

namespace moldau::delivery {
namespace {

constexpr int64_t kMinSlicedBytes = 8 << 10;
constexpr int64_t kMinSaving = 4;  // times; below it, sending from the file is cheaper
constexpr size_t kMaxUnpackedBytes = 16 << 20, kMaxUnpackedBatches = 64;

// Shorter after an error.
std::string bytes_at(const ports::FetchOutcome& read, int64_t position, size_t length) {
  if (!read.records.file)
    return std::string(as_text(read.copy).substr(static_cast<size_t>(position), length));
  std::string bytes(length, '\0');
  bytes.resize(
      read.records.file
          ->read_at(read.records.position + position, {reinterpret_cast<uint8_t*>(bytes.data()), length})
          .value_or(0));
  return bytes;
}

BatchBuilder builder_like(const std::string& header) {
  BatchOptions options = options_of(BatchHeader(as_bytes(header).data()));
  options.codec = Codec::kNone;
  return BatchBuilder(options);
}

std::span<const AcquiredRange> overlapping(std::span<const AcquiredRange> acquired, const LogBatch& batch) {
  return {std::ranges::lower_bound(acquired, batch.first, {}, &AcquiredRange::last),
          std::ranges::lower_bound(acquired, batch.end, {}, &AcquiredRange::first)};
}

}  // namespace

std::string BatchSlicer::slice(const TopicPartition& partition, const ports::FetchOutcome& read,
                               std::span<const LogBatch> batches, std::span<const AcquiredRange> acquired) {
  int64_t wanted = 0;
  for (const AcquiredRange& range : acquired) wanted += range.last - range.first + 1;
  const int64_t whole = batches.back().position + batches.back().size - batches.front().position;
  if (whole < kMinSlicedBytes || wanted * kMinSaving > batches.back().end - batches.front().first) return {};

  std::string out;
  for (const LogBatch& batch : batches) {
    const auto ranges = overlapping(acquired, batch);
    if (ranges.empty()) continue;
    const Unpacked& unpacked = unpack(partition, read, batch);
    if (unpacked.records.empty()) return {};
    BatchBuilder builder = builder_like(unpacked.header);
    for (const AcquiredRange& range : ranges)
      for (auto record = std::ranges::lower_bound(unpacked.records, range.first, {}, &RecordView::offset);
           record != unpacked.records.end() && record->offset <= range.last; ++record)
        builder.copy(*record);
    if (builder.empty() || std::cmp_greater_equal(out.size() + builder.size(), whole)) return {};
    builder.end_at(batch.end - 1);
    out += builder.build();
  }
  return out;
}

const BatchSlicer::Unpacked& BatchSlicer::unpack(const TopicPartition& partition,
                                                 const ports::FetchOutcome& read, const LogBatch& batch) {
  std::string header = bytes_at(read, batch.position, kBatchHeaderSize);
  const auto known = std::ranges::find_if(
      recent_, [&](const Unpacked& each) { return each.partition == partition && each.header == header; });
  if (known != recent_.end()) {
    recent_.splice(recent_.begin(), recent_, known);
    return *known;
  }
  for (; bytes_ > kMaxUnpackedBytes || recent_.size() >= kMaxUnpackedBatches; recent_.pop_back())
    bytes_ -= recent_.back().bytes();
  Unpacked& unpacked = recent_.emplace_front(Unpacked{partition, std::move(header)});
  // The slices get new checksums, so these very bytes must pass the old one.
  const std::string stored = bytes_at(read, batch.position, static_cast<size_t>(batch.size));
  const NextBatch found = BatchWalk(as_bytes(stored)).next();
  if (found.what == BatchFound::kBatch && stored.substr(0, kBatchHeaderSize) == unpacked.header) {
    BatchBuilder builder = builder_like(unpacked.header);
    RecordReader reader({.record_bytes = kMaxUnpackedBytes});
    const RecordsOutcome outcome = reader.for_each(found.header(), [&](const RecordView& record) {
      const size_t used = builder.size() + (static_cast<size_t>(builder.record_count()) * sizeof(RecordView));
      if (used > kMaxUnpackedBytes || record.offset < builder.next_offset() || record.offset >= batch.end)
        return Visit::kStop;
      builder.copy(record);
      return Visit::kNext;
    });
    if (outcome.fault == RecordFault::kNone && !outcome.stopped && !builder.empty()) {
      unpacked.records.reserve(static_cast<size_t>(builder.record_count()));
      unpacked.plain = builder.build();
      (void)reader.for_each_stored(as_bytes(unpacked.plain), [&](const RecordView& record) {
        unpacked.records.push_back(record);
        return Visit::kNext;
      });
    }
  }
  bytes_ += unpacked.bytes();
  return unpacked;
}

void BatchSlicer::clear() {
  recent_.clear();
  bytes_ = 0;
}

}  // namespace moldau::delivery
