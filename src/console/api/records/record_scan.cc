#include "console/api/records/record_scan.h"

#include <fmt/format.h>
#include <mutex>

namespace moldau::console {
namespace {

constexpr int32_t kMinPartitionFetchBytes = 16 << 10;
constexpr int32_t kMaxFirstFetchBytes = 256 << 10;
// When decompressed. Of all reads, only one at a time holds a larger batch.
constexpr int64_t kMaxSmallBatchBytes = 1 << 20;

// RecordLimits do not apply to the compressed messages of formats 0 and 1. Returns at most a little more than `limit`.
int64_t legacy_decompressed_size(Bytes message, int64_t limit) {
  const LegacyHeader header(message.data());
  if (!header.is_wrapper() || message.size() < header.key_position() + sizeof(int32_t)) return 0;
  const auto key_size =
      static_cast<size_t>(std::max(load_be<int32_t>(message.data() + header.key_position()), 0));
  const size_t value_position = header.key_position() + key_size + 2 * sizeof(int32_t);
  if (message.size() < value_position) return 0;
  Decompressor decompressor;
  if (header.magic() == 0 && header.codec() == Codec::kLz4)
    decompressor.open_format_0_lz4(message.subspan(value_position));
  else if (!decompressor.open(header.codec(), message.subspan(value_position)))
    return 0;
  std::vector<uint8_t> window(64 << 10);
  int64_t size = 0;
  while (size <= limit) {
    const size_t read = decompressor.read(window).value_or(0);
    if (read == 0) break;
    size += static_cast<int64_t>(read);
  }
  return size;
}

RecordLimits reader_limits(const SearchLimits& limits, int64_t max_bytes) {
  return {.record_bytes = static_cast<int32_t>(std::min<int64_t>(limits.record_bytes, max_bytes)),
          .batch_bytes_floor = std::min(limits.batch_bytes, max_bytes),
          .batch_ratio = 1};
}

bool is_too_large(RecordFault fault) {
  return fault == RecordFault::kExpands || fault == RecordFault::kTooLarge;
}

std::string_view read_failure_text(ErrorCode error) {
  switch (error) {
    case ErrorCode::kLeaderNotAvailable: return "there is no leader";
    case ErrorCode::kBrokerNotAvailable: return "the leader did not respond";
    case ErrorCode::kCorruptMessage: return "the log is corrupt";
    case ErrorCode::kThrottlingQuotaExceeded: return "your quota is used up for now";
    case ErrorCode::kRequestTimedOut: return "remote storage did not respond in time";
    default: return error_name(error);
  }
}

}  // namespace

RecordScan::RecordScan(RecordSource& source, const RecordQuery& query, const SearchLimits& limits,
                       RecordPage::Keep keep)
    : source_(source),
      query_(query),
      limits_(limits),
      filter_(query.filter),
      deadline_(source.now() + limits.time),
      page_(keep, query.limit, query.presentation),
      reader_(reader_limits(limits, kMaxSmallBatchBytes)) {}

bool RecordScan::may_read() const {
  return !limits_apply_ || (decoded_bytes_ < limits_.decoded_bytes && source_.now() < deadline_);
}

bool RecordScan::may_fetch() const {
  return !is_denied() && may_read() && (!limits_apply_ || fetched_bytes_ < limits_.fetched_bytes);
}

int32_t RecordScan::first_fetch_bytes(size_t partitions) const {
  return std::clamp(limits_.round_bytes / static_cast<int32_t>(partitions), kMinPartitionFetchBytes,
                    kMaxFirstFetchBytes);
}

std::vector<RecordSource::Data> RecordScan::fetch(std::span<const RecordSource::Part> parts,
                                                  Duration max_wait) {
  auto fetched = source_.fetch(parts, limits_.round_bytes, max_wait);
  for (const RecordSource::Data& data : fetched)
    if (data.records) fetched_bytes_ += std::ssize(data.records->bytes());
  return fetched;
}

void RecordScan::check_read_access(int32_t partition, int64_t end) {
  const RecordSource::Part part{partition, end, 0};
  const auto error = static_cast<ErrorCode>(source_.fetch({&part, 1}, 0, {}).front().error_code);
  if (error == ErrorCode::kTopicAuthorizationFailed) note_failure(partition, error);
}

void RecordScan::read(const NextBatch& batch, Range range,
                      const std::function<bool(const RecordView&)>& accepts) {
  const auto take = [&](const RecordView& record) {
    decoded_bytes_ += record.size;
    if (record.offset.value < range.first) return Visit::kNext;
    if (record.offset.value > range.last || !accepts(record)) return Visit::kStop;
    range.first = record.offset.value + 1;
    ++scanned_;
    if (record_contains(record, filter_, query_.presentation) &&
        record_satisfies(record, query_.where, query_.presentation))
      page_.offer(range.partition, record);
    return Visit::kNext;
  };
  const int64_t legacy_size =
      batch.what == BatchFound::kOldMagic ? legacy_decompressed_size(batch.bytes, limits_.record_bytes) : 0;
  RecordFault fault = RecordFault::kExpands;
  if (legacy_size <= limits_.record_bytes) {
    if (legacy_size <= kMaxSmallBatchBytes) fault = reader_.for_each_stored(batch.bytes, take).fault;
    if (is_too_large(fault)) {
      static std::mutex turn;
      const std::lock_guard lock(turn);
      fault =
          RecordReader(reader_limits(limits_, limits_.batch_bytes)).for_each_stored(batch.bytes, take).fault;
    }
  }
  if (fault == RecordFault::kNone) return;
  decoded_bytes_ += limits_.record_bytes;
  if (range.first > range.last) return;
  warnings_.add(fmt::format("Offsets {} to {} of partition {} were skipped, because their batch {}.",
                            range.first, range.last, range.partition,
                            is_too_large(fault) ? "is too large when it is decompressed" : "is corrupt"));
}

// The header may be what is corrupt, so its last offset counts only if its record count agrees.
int64_t RecordScan::skip_corrupt(int32_t partition, const NextBatch& batch) {
  const auto first = load_be<int64_t>(batch.bytes.data());
  warnings_.add(
      fmt::format("The batch at offset {} of partition {} is corrupt and was skipped.", first, partition));
  const bool is_plausible = batch.what == BatchFound::kOldMagic ||
                            int64_t{batch.header().last_offset_delta()} + 1 == batch.header().record_count();
  return is_plausible ? batch.last_offset().value : first;
}

void RecordScan::skip_empty(Range range) {
  warnings_.add(fmt::format("Partition {} returned no records for offsets {} to {}.", range.partition,
                            range.first, range.last));
}

void RecordScan::note_failure(int32_t partition, ErrorCode error) {
  failed_[error].push_back(partition);
}

Result<json::Object> RecordScan::result(json::Array positions, int64_t remaining, json::Array older) {
  if (is_denied()) return fail(ErrorCode::kTopicAuthorizationFailed);
  for (const auto& [error, partitions] : failed_) {
    const std::string others =
        partitions.size() == 1 ? "" : fmt::format(" and {} more", partitions.size() - 1);
    warnings_.add(fmt::format("Partition {}{} could not be read: {}.", std::ranges::min(partitions), others,
                              read_failure_text(error)));
  }
  json::Array records = page_.take_records(warnings_);
  return json::Object{{"records", std::move(records)}, {"positions", std::move(positions)},
                      {"remaining", remaining},        {"older", std::move(older)},
                      {"scanned", scanned_},           {"warnings", warnings_.to_json()}};
}

}  // namespace moldau::console
