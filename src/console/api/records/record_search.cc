#include "console/api/records/record_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <limits>

#include "client/aborted_filter.h"
#include "console/api/records/record_page.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau::console {
namespace {

constexpr int32_t kMinPartitionFetchBytes = 16 << 10;
constexpr int32_t kMaxFirstFetchBytes = 256 << 10;
constexpr int32_t kMaxPartitionFetchBytes = 1 << 20;
constexpr size_t kMaxPartitionsPerRound = 500;
// With more partitions than this, `newest` looks up their largest timestamps, and fetches only from those that can matter.
constexpr size_t kMaxUnrankedPartitions = 16;
// A log returns nothing for a moment while it moves between directories. One that stays silent for this long has no records.
constexpr Duration kEmptyLogWait = std::chrono::milliseconds(400);

int32_t larger_fetch(int32_t bytes) {
  return std::min(bytes * 4, kMaxPartitionFetchBytes);
}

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

class RecordSearch {
 public:
  RecordSearch(RecordSource& source, const RecordQuery& query, const SearchLimits& limits)
      : source_(source),
        query_(query),
        limits_(limits),
        deadline_(source.now() + limits.time),
        page_(is_newest() ? RecordPage::Keep::kNewest : RecordPage::Keep::kOldest, query.limit),
        reader_({.record_bytes = limits.record_bytes,
                 .batch_bytes_floor = limits.batch_bytes,
                 .batch_ratio = 1}) {}

  Result<json::Object> run() {
    find_starts();
    fill_queue();
    if (queue_.empty()) check_read_access();
    while (!queue_.empty() && !denied_ && !is_exhausted()) fetch_round();
    if (denied_) return fail(ErrorCode::kTopicAuthorizationFailed);
    return result();
  }

 private:
  using Start = RecordQuery::Start;
  using Data = RecordSource::Data;

  struct Cursor {
    int32_t partition = 0;
    int64_t next = 0;  // earlier offsets are searched; negative as in record_search.h
    std::optional<int64_t> end;
    bool is_continued = false;  // an earlier call has returned `next`
    bool is_closed = false;     // this call reads no more from it
    bool has_failed = false;
    int32_t fetch_bytes = 0;
    WallMs max_timestamp = std::numeric_limits<WallMs>::max();
  };
  using Cursors = std::vector<Cursor*>;

  bool is_newest() const { return query_.start == Start::kNewest; }

  bool is_exhausted() const {
    return limits_apply_ && (fetched_bytes_ >= limits_.fetched_bytes || is_out_of_work());
  }
  bool is_out_of_work() const {
    return decoded_bytes_ >= limits_.decoded_bytes || source_.now() >= deadline_;
  }

  // ---- Where to start

  Cursor first_cursor(int32_t partition) const {
    switch (query_.start) {
      case Start::kNewest: return {partition, kNewestPosition};
      case Start::kOffset: return {partition, query_.offset};
      case Start::kTime: return {partition, time_position(query_.time)};
      case Start::kOldest:
      case Start::kPositions: break;
    }
    const auto given = query_.positions.find(partition);
    if (query_.start == Start::kOldest || given == query_.positions.end()) return {partition};
    // A position of 0 may only mean "the oldest record" of a partition that was unavailable.
    return {.partition = partition, .next = given->second, .is_continued = given->second > 0};
  }

  Cursors open_cursors(const std::function<bool(const Cursor&)>& condition) {
    Cursors found;
    for (Cursor& cursor : cursors_)
      if (!cursor.is_closed && condition(cursor)) found.push_back(&cursor);
    return found;
  }

  std::vector<client::FoundOffset> offsets_of(const Cursors& cursors, int64_t timestamp) {
    if (cursors.empty()) return {};
    std::vector<int32_t> partitions;
    partitions.reserve(cursors.size());
    for (const Cursor* cursor : cursors) partitions.push_back(cursor->partition);
    return source_.offsets(partitions, timestamp);
  }

  void look_up(const Cursors& cursors, int64_t timestamp, const std::function<void(Cursor&, int64_t)>& take) {
    const auto found = offsets_of(cursors, timestamp);
    for (size_t i = 0; i < cursors.size(); ++i) {
      if (found[i].error == ErrorCode::kNone)
        take(*cursors[i], found[i].offset);
      else
        give_up(*cursors[i], found[i].error);
    }
  }

  void find_starts() {
    cursors_.reserve(query_.partitions.size());
    for (const int32_t partition : query_.partitions) cursors_.push_back(first_cursor(partition));
    look_up(open_cursors([](const Cursor&) { return true; }), client::kLatest,
            [&](Cursor& cursor, int64_t end) {
              cursor.end = end;
              if (cursor.next == kNewestPosition)
                cursor.next = std::max<int64_t>(end - static_cast<int64_t>(query_.limit), 0);
              if (query_.start == Start::kOffset) cursor.next = std::min(cursor.next, end);
            });
    // The positions of one series of calls have one time. Any other waits for the next call.
    if (const Cursors timed = open_cursors([](const Cursor& c) { return c.next < 0; }); !timed.empty()) {
      const int64_t position = timed.front()->next;
      look_up(open_cursors([&](const Cursor& c) { return c.next == position; }), -2 - position,
              [](Cursor& cursor, int64_t offset) { cursor.next = offset < 0 ? *cursor.end : offset; });
    }
    look_up(open_cursors([](const Cursor& c) { return c.next >= 0 && c.next < *c.end; }), client::kEarliest,
            [&](Cursor& cursor, int64_t start) { move_to_log_start(cursor, start); });
  }

  void move_to_log_start(Cursor& cursor, int64_t start) {
    if (start <= cursor.next) return;
    if (cursor.is_continued)
      warnings_.add(fmt::format("Offsets {} to {} of partition {} were deleted before they were read.",
                                cursor.next, start - 1, cursor.partition));
    cursor.next = start;
  }

  // A position past the end is fetched too: only the leader knows whether the log was truncated.
  void fill_queue() {
    Cursors wanted = open_cursors([](const Cursor& c) { return c.next >= 0 && c.next != *c.end; });
    if (wanted.empty()) return;
    std::ranges::rotate(wanted, wanted.begin() + static_cast<ptrdiff_t>(query_.rotation % wanted.size()));
    if (is_newest() && wanted.size() > kMaxUnrankedPartitions && !is_out_of_work()) {
      const auto found = offsets_of(wanted, kMaxTimestampQuery);
      for (size_t i = 0; i < wanted.size(); ++i)
        if (found[i].error == ErrorCode::kNone && found[i].timestamp >= 0)
          wanted[i]->max_timestamp = found[i].timestamp;
      std::ranges::stable_sort(wanted, std::greater(), &Cursor::max_timestamp);
    }
    min_fetch_bytes_ = std::clamp(limits_.round_bytes / static_cast<int32_t>(wanted.size()),
                                  kMinPartitionFetchBytes, kMaxFirstFetchBytes);
    queue_.assign(wanted.begin(), wanted.end());
  }

  // Only a fetch needs the right to read. Without one, the response would depend on whether there are records.
  void check_read_access() {
    const auto cursor = std::ranges::find_if(cursors_, [](const Cursor& c) { return !c.is_closed; });
    if (cursor == cursors_.end()) return;
    const RecordSource::Part part{cursor->partition, *cursor->end, 0};
    const auto error = static_cast<ErrorCode>(source_.fetch({&part, 1}, 0, {}).front().error_code);
    denied_ |= error == ErrorCode::kTopicAuthorizationFailed;
  }

  void give_up(Cursor& cursor, ErrorCode error) {
    cursor.is_closed = cursor.has_failed = true;
    denied_ |= error == ErrorCode::kTopicAuthorizationFailed;
    failed_[error].push_back(cursor.partition);
  }

  // ---- Fetching

  bool wants_more(const Cursor& cursor) const {
    if (cursor.is_closed) return false;
    return is_newest() ? !page_.excludes(cursor.max_timestamp) : !page_.first_dropped(cursor.partition);
  }

  void fetch_round() {
    Cursors round;
    std::vector<RecordSource::Part> parts;
    for (; !queue_.empty() && round.size() < kMaxPartitionsPerRound; queue_.pop_front()) {
      Cursor& cursor = *queue_.front();
      if (!wants_more(cursor)) continue;
      round.push_back(&cursor);
      parts.push_back({cursor.partition, cursor.next, std::max(cursor.fetch_bytes, min_fetch_bytes_)});
    }
    if (round.empty()) return;
    const std::vector<Data> fetched = source_.fetch(parts, limits_.round_bytes, max_wait_);
    Cursors stalled, out_of_range;
    Cursor* first_with_bytes = nullptr;
    int64_t bytes = 0;
    for (size_t i = 0; i < round.size(); ++i) {
      Cursor& cursor = *round[i];
      const auto error = static_cast<ErrorCode>(fetched[i].error_code);
      if (error == ErrorCode::kOffsetOutOfRange) {
        out_of_range.push_back(&cursor);
        continue;
      }
      if (error != ErrorCode::kNone) {
        give_up(cursor, error);
        continue;
      }
      const Bytes batches = fetched[i].records ? fetched[i].records->bytes() : Bytes{};
      bytes += std::ssize(batches);
      if (!first_with_bytes && !batches.empty()) first_with_bytes = &cursor;
      read_batches(cursor, fetched[i], batches);
      // A new leader may report a lower end than the old one.
      const int64_t readable =
          query_.read_committed ? fetched[i].last_stable_offset : fetched[i].high_watermark;
      if (cursor.next >= std::min(*cursor.end, readable)) cursor.is_closed = true;
      if (!wants_more(cursor)) continue;
      if (cursor.next == parts[i].offset) {
        stalled.push_back(&cursor);
      } else {
        cursor.fetch_bytes = larger_fetch(parts[i].max_bytes);
        queue_.push_back(&cursor);
      }
    }
    fetched_bytes_ += bytes;
    const bool waited = std::exchange(max_wait_, {}) > Duration::zero();
    if (!stalled.empty() && !is_exhausted()) handle_stalled(stalled, first_with_bytes, bytes, waited);
    queue_.insert(queue_.begin(), stalled.begin(), stalled.end());
    handle_out_of_range(out_of_range);
    limits_apply_ |= ++rounds_ >= 2;  // also without progress
  }

  // These partitions have offsets left, but got no whole batch. A leader always sends the first batch of its response whole.
  void handle_stalled(const Cursors& stalled, Cursor* first_with_bytes, int64_t bytes, bool waited) {
    if (bytes == 0 && !waited) {
      max_wait_ = kEmptyLogWait;
    } else if (bytes == 0) {
      for (Cursor* cursor : stalled) {
        warnings_.add(fmt::format("Partition {} returned no records for offsets {} to {}.", cursor->partition,
                                  cursor->next, *cursor->end - 1));
        cursor->next = *cursor->end;
        cursor->is_closed = true;
      }
    } else if (std::ranges::find(stalled, first_with_bytes) != stalled.end()) {
      give_up(*first_with_bytes, ErrorCode::kCorruptMessage);
    } else if (bytes < limits_.round_bytes / 2) {
      min_fetch_bytes_ = larger_fetch(min_fetch_bytes_);
    }
  }

  void handle_out_of_range(const Cursors& cursors) {
    look_up(cursors, client::kEarliest, [&](Cursor& cursor, int64_t start) {
      if (cursor.next < start) {
        move_to_log_start(cursor, start);
        queue_.push_back(&cursor);
      } else if (cursor.next > *cursor.end) {
        warnings_.add(
            fmt::format("Offset {} is past the end of partition {}. Reading continues at offset {}.",
                        cursor.next, cursor.partition, *cursor.end));
        cursor.next = *cursor.end;
      } else {
        give_up(cursor, ErrorCode::kOffsetOutOfRange);
      }
    });
  }

  // ---- Reading

  void read_batches(Cursor& cursor, const Data& data, Bytes batches) {
    client::AbortedFilter aborted(data);
    while (cursor.next < *cursor.end && wants_more(cursor) && !(limits_apply_ && is_out_of_work())) {
      const NextBatch batch = next_batch(batches);
      if (batch.what == BatchFound::kCorrupt) return give_up(cursor, ErrorCode::kCorruptMessage);
      if (!batch.whole()) {
        if (std::cmp_greater(batch.size, min_fetch_bytes_) && batch.size <= kMaxPartitionFetchBytes)
          cursor.fetch_bytes = std::max(cursor.fetch_bytes, static_cast<int32_t>(batch.size));
        return;
      }
      batches = batches.subspan(batch.size);
      const bool is_legacy_message = batch.what == BatchFound::kOldMagic;
      if (!is_legacy_message && batch.header().base_offset().value >= *cursor.end) {
        cursor.next = *cursor.end;  // compaction has removed the rest
        return;
      }
      if (!stored_crc_matches(batch.bytes)) {
        skip_corrupt_batch(cursor, batch);
        continue;
      }
      const int64_t last = std::min(batch.last_offset().value, *cursor.end - 1);
      if (last < cursor.next) continue;
      limits_apply_ = true;
      const bool is_hidden = !is_legacy_message && (query_.read_committed ? aborted.drops(batch.header())
                                                                          : batch.header().is_control());
      if (!is_hidden) read_records_of(cursor, batch, last);
      if (!cursor.is_closed) cursor.next = last + 1;
    }
  }

  // The header may be what is corrupt, so its last offset counts only if its record count agrees.
  void skip_corrupt_batch(Cursor& cursor, const NextBatch& batch) {
    const int64_t first = load_be<int64_t>(batch.bytes.data());
    warnings_.add(fmt::format("The batch at offset {} of partition {} is corrupt and was skipped.", first,
                              cursor.partition));
    const bool is_plausible =
        batch.what == BatchFound::kOldMagic ||
        int64_t{batch.header().last_offset_delta()} + 1 == batch.header().record_count();
    const int64_t last = std::min(is_plausible ? batch.last_offset().value : first, *cursor.end - 1);
    cursor.next = std::max(cursor.next, last) + 1;
  }

  void read_records_of(Cursor& cursor, const NextBatch& batch, int64_t last) {
    const auto take = [&](const RecordView& record) {
      decoded_bytes_ += record.size;
      if (record.offset.value < cursor.next) return Visit::kNext;
      if (record.offset.value > last) return Visit::kStop;
      cursor.next = record.offset.value;
      cursor.is_closed =
          !is_newest() && (page_.first_dropped(cursor.partition) || page_.excludes(record.timestamp));
      if (cursor.is_closed) return Visit::kStop;
      ++scanned_;
      ++cursor.next;
      if (record_contains(record, query_.filter)) page_.offer(cursor.partition, record);
      return Visit::kNext;
    };
    const bool is_huge = batch.what == BatchFound::kOldMagic &&
                         legacy_decompressed_size(batch.bytes, limits_.record_bytes) > limits_.record_bytes;
    const RecordFault fault =
        is_huge ? RecordFault::kExpands : reader_.for_each_stored(batch.bytes, take).fault;
    if (fault == RecordFault::kNone) return;
    decoded_bytes_ += limits_.record_bytes;
    if (cursor.next > last) return;
    const bool is_too_large = fault == RecordFault::kExpands || fault == RecordFault::kTooLarge;
    warnings_.add(fmt::format("Offsets {} to {} of partition {} were skipped, because their batch {}.",
                              cursor.next, last, cursor.partition,
                              is_too_large ? "is too large when it is decompressed" : "is corrupt"));
  }

  // ---- The result

  bool is_unfinished(const Cursor& cursor) const {
    return cursor.end && cursor.next >= 0 && cursor.next < *cursor.end && wants_more(cursor);
  }

  int64_t position_of(const Cursor& cursor) const {
    if (!is_newest()) return page_.first_dropped(cursor.partition).value_or(cursor.next);
    // No gap may follow a returned record, and a partition that has failed is searched later.
    const bool continues =
        cursor.has_failed || (is_unfinished(cursor) && page_.has_records_of(cursor.partition));
    return continues ? cursor.next : *cursor.end;
  }

  void warn_of_failures() {
    for (auto& [error, partitions] : failed_) {
      const int32_t first = std::ranges::min(partitions);
      const std::string subject = partitions.size() == 1
                                      ? fmt::format("Partition {}", first)
                                      : fmt::format("Partition {} and {} more", first, partitions.size() - 1);
      const std::string_view cause = error == ErrorCode::kLeaderNotAvailable   ? "there is no leader"
                                     : error == ErrorCode::kBrokerNotAvailable ? "the leader did not respond"
                                     : error == ErrorCode::kCorruptMessage     ? "the log is corrupt"
                                     : error == ErrorCode::kThrottlingQuotaExceeded
                                         ? "your quota is used up for now"
                                         : error_name(error);
      warnings_.add(fmt::format("{} could not be read: {}.", subject, cause));
    }
  }

  json::Object result() {
    json::Array positions;
    positions.reserve(cursors_.size());
    int64_t remaining = 0;
    size_t unfinished = 0;
    for (const Cursor& cursor : cursors_) {
      const int64_t position = position_of(cursor);
      positions.push_back(json::Object{{"partition", cursor.partition}, {"offset", position}});
      if (cursor.end && position >= 0) remaining += std::max<int64_t>(*cursor.end - position, 0);
      unfinished += is_unfinished(cursor);
    }
    warn_of_failures();
    if (is_newest() && unfinished > 0)
      warnings_.add(fmt::format(
          "{} of {} partitions were not searched completely, so newer records may be missing. Choose one "
          "partition or a lower limit.",
          unfinished, cursors_.size()));
    json::Array records = page_.take_records(warnings_);
    return {{"records", std::move(records)},
            {"positions", std::move(positions)},
            {"remaining", remaining},
            {"scanned", scanned_},
            {"warnings", warnings_.to_json()}};
  }

  RecordSource& source_;
  const RecordQuery& query_;
  const SearchLimits& limits_;
  const Instant deadline_;
  RecordPage page_;
  RecordReader reader_;
  Warnings warnings_;
  std::vector<Cursor> cursors_;
  std::deque<Cursor*> queue_;  // to fetch from
  std::map<ErrorCode, std::vector<int32_t>> failed_;
  int32_t min_fetch_bytes_ = kMinPartitionFetchBytes;
  Duration max_wait_{};  // of the next round
  int64_t fetched_bytes_ = 0, decoded_bytes_ = 0, scanned_ = 0;
  int rounds_ = 0;
  bool limits_apply_ = false;  // after the first batch (RS2)
  bool denied_ = false;
};

}  // namespace

Result<json::Object> search_records(RecordSource& source, const RecordQuery& query,
                                    const SearchLimits& limits) {
  return RecordSearch(source, query, limits).run();
}

}  // namespace moldau::console
