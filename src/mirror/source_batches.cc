#include "mirror/source_batches.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "mirror/record_digest.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau::mirror {
namespace {

constexpr Offset kHighestOffset{int64_t{1} << 62};
constexpr size_t kLargestConverted = 64 << 20, kConvertedAtOnce = 4 << 20;  // bytes before compression
constexpr size_t kMostComparedRecords = 10'000;

std::unexpected<Error> damaged_at(Offset offset, std::string_view why) {
  return fail(ErrorCode::kCorruptMessage,
              fmt::format("the source's batch at offset {} is damaged: {}", offset.value, why));
}

// Returns the size before compression, or 0 if the message cannot be read.
size_t convert_message(Bytes message, RecordReader& reader, std::string& out) {
  const LegacyHeader header(message.data());
  const Offset last = header.offset();
  if (last < Offset(0) || last > kHighestOffset) return 0;
  std::optional<BatchBuilder> builder;
  const RecordsOutcome outcome = reader.for_each_stored(message, [&](const RecordView& record) {
    const Offset next = builder ? builder->next_offset() : std::max(Offset(0), last - int64_t{INT32_MAX - 1});
    if (record.offset < next || record.offset > last) return Visit::kStop;
    if (!builder)
      builder.emplace(BatchOptions{.base_offset = record.offset,
                                   .codec = header.codec(),
                                   .timestamp_type = header.timestamp_type(),
                                   .append_time = header.timestamp()});
    builder->copy(record);
    return builder->size() > kLargestConverted ? Visit::kStop : Visit::kNext;
  });
  if (!builder || outcome.stopped || !outcome.ok()) return 0;
  builder->end_at(last);
  const size_t size = builder->size();
  out += builder->build();
  return size;
}

// Formats 0 and 1 cannot carry a leader epoch. The result ends before the first batch of format 2.
Result<Buffer> convert_legacy(Bytes messages, Offset local_end) {
  RecordReader reader;
  std::string out;
  BatchWalk walk(messages);
  for (size_t total = 0; total < kConvertedAtOnce;) {
    const NextBatch next = walk.next();
    const size_t size = next.what == BatchFound::kOldMagic ? convert_message(next.bytes, reader, out) : 0;
    if (size == 0) break;
    total += size;
  }
  if (out.empty()) return damaged_at(local_end, "a message of an old format cannot be read");
  return Buffer::copy_of(as_bytes(out));
}

// The part of a batch from an offset on. Some services put records into new batches for each fetch.
Result<Buffer> rest_of_batch(const BatchHeader& batch, Offset from, LeaderEpoch epoch) {
  const int64_t sequence = (batch.base_sequence() + (from - batch.base_offset())) & INT32_MAX;
  BatchOptions options{.base_offset = from,
                       .leader_epoch = epoch,
                       .timestamp_type = batch.timestamp_type(),
                       .append_time = batch.max_timestamp(),
                       .producer_id = batch.producer_id(),
                       .producer_epoch = batch.producer_epoch(),
                       .base_sequence = batch.base_sequence() < 0 ? -1 : static_cast<int32_t>(sequence),
                       .transactional = batch.is_transactional()};
  const std::string without_records = empty_batch(options, batch.last_offset(), batch.max_timestamp());
  options.codec = batch.codec();
  BatchBuilder builder(options);
  const RecordsOutcome outcome = RecordReader().for_each(batch, [&](const RecordView& record) {
    if (record.offset < from && builder.empty()) return Visit::kNext;
    if (record.offset < builder.next_offset() || record.offset > batch.last_offset()) return Visit::kStop;
    builder.copy(record);
    return builder.size() > kLargestConverted ? Visit::kStop : Visit::kNext;
  });
  if (outcome.stopped || !outcome.ok() || batch.is_control())
    return damaged_at(batch.base_offset(), "its records cannot be read");
  if (builder.empty()) return Buffer::copy_of(as_bytes(without_records));
  builder.end_at(batch.last_offset());
  return Buffer::copy_of(as_bytes(builder.build()));
}

Result<SourceBatches> split_at(Offset local_end, Buffer batch, LeaderEpoch epoch) {
  TRY_ASSIGN(Buffer rest, rest_of_batch(BatchHeader(batch.data()), local_end, epoch));
  const BatchHeader header(rest.data());
  const bool lacks_records = header.record_count() <= header.last_offset_delta();
  return SourceBatches{std::move(batch), std::move(rest), lacks_records};
}

std::map<Offset, uint64_t> first_digests(const BatchHeader& batch, Offset from) {
  std::map<Offset, uint64_t> digests;
  RecordReader().for_each(batch, [&](const RecordView& record) {
    if (record.offset >= from) digests[record.offset] = digest_of(record);
    return digests.size() < kMostComparedRecords ? Visit::kNext : Visit::kStop;
  });
  return digests;
}

bool exceeds_high_watermark(const BatchHeader& header, const SourceLog& source) {
  return header.base_offset() >= source.end || header.next_offset() > source.end;
}

// `next`: the end of the batch before. `is_first`: of its response.
Status check_source_offsets(const BatchHeader& header, const SourceLog& source, Offset next, bool is_first) {
  // No checksum covers the base offset, so the batch before may be the wrong one.
  if (header.base_offset() < next || header.last_offset_delta() < 0)
    return damaged_at(header.base_offset(), "its offsets do not follow those of the batch before");
  // A later batch may lie beyond it: Kafka reads its high watermark before the records, so the next response may cover that one.
  if (is_first && exceeds_high_watermark(header, source))
    return damaged_at(header.base_offset(), "it lies beyond the high watermark");
  return {};
}

}  // namespace

Result<SourceBatches> read_source_batches(Buffer records, const SourceLog& source, Offset local_end,
                                          LeaderEpoch epoch) {
  if (source.end < Offset(0) || source.end > kHighestOffset || source.start > kHighestOffset)
    return damaged_at(local_end, "the offsets of its log are out of range");
  if (next_batch(records).what == BatchFound::kOldMagic) {
    TRY_ASSIGN(Buffer converted, convert_legacy(records, local_end));
    records = std::move(converted);
  }
  SourceBatches found;
  size_t begin = 0, end = 0, proven_end = 0;
  Offset next{0}, first_fresh = kHighestOffset;
  for (BatchWalk walk(records);;) {
    const NextBatch batch = walk.next();
    if (batch.what == BatchFound::kCorrupt && end == 0) return damaged_at(local_end, describe(batch));
    if (batch.what != BatchFound::kBatch) break;
    const BatchHeader header = batch.header();
    TRY(check_source_offsets(header, source, next, end == 0));
    if (exceeds_high_watermark(header, source) || header.last_offset() - first_fresh > INT32_MAX / 2) break;
    if (header.base_offset() < local_end) {
      found.overlap = records.slice(end, batch.size);
      if (header.next_offset() > local_end) return split_at(local_end, std::move(found.overlap), epoch);
      begin = walk.position();
    } else {
      first_fresh = std::min(first_fresh, header.base_offset());
      found.lacks_records |= header.base_offset() > std::max({next, local_end, source.start}) ||
                             header.record_count() <= header.last_offset_delta();
      stamp_batch(records.data() + end, header.base_offset(), epoch);
    }
    // A last batch behind a gap comes again, with the successor that can confirm its offset.
    proven_end = end > begin && header.base_offset() > next ? end : walk.position();
    next = header.next_offset();
    end = walk.position();
  }
  found.fresh = records.slice(begin, proven_end - begin);
  return found;
}

Overlap compare_batches(Bytes local, Bytes of_source) {
  const BatchHeader ours(local.data()), theirs(of_source.data());
  if (ours.base_offset() == theirs.base_offset() &&
      equal(local.subspan(kMagicOffset), of_source.subspan(kMagicOffset)))
    return Overlap::kEqual;
  if (ours.record_count() == 0 || theirs.record_count() == 0) return Overlap::kUnknown;
  if (ours.producer_id() != theirs.producer_id()) return Overlap::kDifferent;
  const Offset from = std::max(ours.base_offset(), theirs.base_offset());
  const auto known = first_digests(ours, from);
  // This holds only if no record is in both.
  Overlap result = ours.base_sequence() == theirs.base_sequence() ? Overlap::kUnknown : Overlap::kDifferent;
  for (const auto& [offset, digest] : first_digests(theirs, from)) {
    const auto same = known.find(offset);
    if (same == known.end()) continue;
    if (same->second != digest) return Overlap::kDifferent;
    result = Overlap::kEqual;
  }
  return result;
}

}  // namespace moldau::mirror
