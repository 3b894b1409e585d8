#include "console/api/records/record_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "client/aborted_filter.h"
#include "console/api/records/backward_search.h"
#include "console/api/records/record_scan.h"

namespace moldau::console {
namespace {

class ForwardSearch {
 public:
  ForwardSearch(RecordSource& source, const RecordQuery& query, const SearchLimits& limits)
      : source_(source),
        query_(query),
        limits_(limits),
        scan_(source, query, limits, RecordPage::Keep::kOldest) {}

  Result<json::Object> run() {
    find_starts();
    json::Array older = older_positions();
    fill_queue();
    if (queue_.empty()) check_read_access();
    while (!queue_.empty() && scan_.may_fetch()) fetch_round();
    return result(std::move(older));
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
    int32_t fetch_bytes = 0;
    int64_t log_start = 0;
  };
  using Cursors = std::vector<Cursor*>;

  // ---- Where to start

  Cursor first_cursor(int32_t partition) const {
    if (query_.start == Start::kOffset) return {partition, query_.offset};
    if (query_.start == Start::kTime) return {partition, time_position(query_.time)};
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
    cursor.log_start = start;
    if (start <= cursor.next) return;
    if (cursor.is_continued)
      scan_.warnings().add(fmt::format("Offsets {} to {} of partition {} were deleted before they were read.",
                                       cursor.next, start - 1, cursor.partition));
    cursor.next = start;
  }

  // A position past the end is fetched too: only the leader knows whether the log was truncated.
  void fill_queue() {
    Cursors wanted = open_cursors([](const Cursor& c) { return c.next >= 0 && c.next != *c.end; });
    if (wanted.empty()) return;
    std::ranges::rotate(wanted, wanted.begin() + static_cast<ptrdiff_t>(query_.rotation % wanted.size()));
    min_fetch_bytes_ = scan_.first_fetch_bytes(wanted.size());
    queue_.assign(wanted.begin(), wanted.end());
  }

  void check_read_access() {
    const auto cursor = std::ranges::find_if(cursors_, [](const Cursor& c) { return !c.is_closed; });
    if (cursor != cursors_.end()) scan_.check_read_access(cursor->partition, *cursor->end);
  }

  void give_up(Cursor& cursor, ErrorCode error) {
    cursor.is_closed = true;
    scan_.note_failure(cursor.partition, error);
  }

  // ---- Fetching

  bool wants_more(const Cursor& cursor) const {
    return !cursor.is_closed && !scan_.page().first_dropped(cursor.partition);
  }

  // Takes the next cursors from the queue, and adds a part for each.
  Cursors take_round(std::vector<RecordSource::Part>& parts) {
    Cursors round;
    for (; !queue_.empty() && round.size() < kMaxPartitionsPerRound; queue_.pop_front()) {
      Cursor& cursor = *queue_.front();
      if (!wants_more(cursor)) continue;
      round.push_back(&cursor);
      parts.push_back({cursor.partition, cursor.next, std::max(cursor.fetch_bytes, min_fetch_bytes_)});
    }
    return round;
  }

  void close_at_end(Cursor& cursor, const Data& fetched) const {
    // If a new leader reports a lower end than the old one did, the cursor stops at the lower one.
    const int64_t readable = query_.read_committed ? fetched.last_stable_offset : fetched.high_watermark;
    if (cursor.next >= std::min(*cursor.end, readable)) cursor.is_closed = true;
  }

  void fetch_round() {
    std::vector<RecordSource::Part> parts;
    const Cursors round = take_round(parts);
    if (round.empty()) return;
    const std::vector<Data> fetched = scan_.fetch(parts, max_wait_);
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
      close_at_end(cursor, fetched[i]);
      if (!wants_more(cursor)) continue;
      if (cursor.next == parts[i].offset) {
        stalled.push_back(&cursor);
      } else {
        cursor.fetch_bytes = larger_fetch(parts[i].max_bytes);
        queue_.push_back(&cursor);
      }
    }
    const bool waited = std::exchange(max_wait_, {}) > Duration::zero();
    if (!stalled.empty() && scan_.may_fetch()) handle_stalled(stalled, first_with_bytes, bytes, waited);
    queue_.insert(queue_.begin(), stalled.begin(), stalled.end());
    handle_out_of_range(out_of_range);
    if (++rounds_ >= 2) scan_.apply_limits();  // also without progress
  }

  // These partitions have offsets left, but got no whole batch. A leader always sends the first batch of its response whole.
  void handle_stalled(const Cursors& stalled, Cursor* first_with_bytes, int64_t bytes, bool waited) {
    if (bytes == 0 && !waited) {
      max_wait_ = kEmptyLogWait;
    } else if (bytes == 0 && query_.is_tiered) {
      for (Cursor* cursor : stalled) give_up(*cursor, ErrorCode::kRequestTimedOut);
    } else if (bytes == 0) {
      for (Cursor* cursor : stalled) {
        scan_.skip_empty({cursor->partition, cursor->next, *cursor->end - 1});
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
        scan_.warnings().add(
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
    while (cursor.next < *cursor.end && wants_more(cursor) && scan_.may_read()) {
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
        cursor.next =
            std::clamp(scan_.skip_corrupt(cursor.partition, batch), cursor.next, *cursor.end - 1) + 1;
        continue;
      }
      const int64_t last = std::min(batch.last_offset().value, *cursor.end - 1);
      if (last < cursor.next) continue;
      scan_.apply_limits();
      const bool is_hidden = !is_legacy_message && (query_.read_committed ? aborted.drops(batch.header())
                                                                          : batch.header().is_control());
      if (!is_hidden) read_records_of(cursor, batch, last);
      if (!cursor.is_closed) cursor.next = last + 1;
    }
  }

  void read_records_of(Cursor& cursor, const NextBatch& batch, int64_t last) {
    scan_.read(batch, {cursor.partition, cursor.next, last}, [&](const RecordView& record) {
      cursor.next = record.offset.value;
      cursor.is_closed = !wants_more(cursor) || scan_.page().excludes(record.timestamp);
      return !cursor.is_closed;
    });
  }

  // ---- The result

  json::Array older_positions() const {
    json::Array older;
    if (query_.start == Start::kPositions) return older;
    for (const Cursor& cursor : cursors_)
      if (cursor.next > cursor.log_start) older.push_back(position_to_json(cursor.partition, cursor.next));
    return older;
  }

  Result<json::Object> result(json::Array older) {
    json::Array positions;
    positions.reserve(cursors_.size());
    int64_t remaining = 0;
    for (const Cursor& cursor : cursors_) {
      const int64_t position = scan_.page().first_dropped(cursor.partition).value_or(cursor.next);
      positions.push_back(position_to_json(cursor.partition, position));
      if (cursor.end && position >= 0) remaining += std::max<int64_t>(*cursor.end - position, 0);
    }
    return scan_.result(std::move(positions), remaining, std::move(older));
  }

  RecordSource& source_;
  const RecordQuery& query_;
  const SearchLimits& limits_;
  RecordScan scan_;
  std::vector<Cursor> cursors_;
  std::deque<Cursor*> queue_;  // to fetch from
  int32_t min_fetch_bytes_ = 0;
  Duration max_wait_{};  // of the next round
  int rounds_ = 0;
};

}  // namespace

Result<json::Object> search_records(RecordSource& source, const RecordQuery& query,
                                    const SearchLimits& limits) {
  if (query.start == RecordQuery::Start::kNewest || query.start == RecordQuery::Start::kBefore)
    return search_backwards(source, query, limits);
  return ForwardSearch(source, query, limits).run();
}

}  // namespace moldau::console
