#include "console/api/records/backward_search.h"

#include <fmt/format.h>

#include <deque>
#include <limits>
#include <utility>

#include "client/aborted_filter.h"
#include "console/api/records/record_scan.h"

namespace moldau::console {
namespace {

// With more partitions than this, the search looks up their largest timestamps, and fetches only from those that can matter.
constexpr size_t kMaxUnrankedPartitions = 16;
constexpr int64_t kWindowGrowth = 4;
constexpr int64_t kMaxWindowOffsets = int64_t{1} << 60;
// Narrowing at least halves a window, so an intact log makes progress sooner.
constexpr int kMaxRoundsWithoutProgress = 32;

class BackwardSearch {
 public:
  BackwardSearch(RecordSource& source, const RecordQuery& query, const SearchLimits& limits)
      : source_(source),
        query_(query),
        limits_(limits),
        scan_(source, query, limits, RecordPage::Keep::kNewest) {}

  Result<json::Object> run() {
    find_bounds();
    fill_queue();
    if (queue_.empty()) check_read_access();
    for (int round = 1; !queue_.empty() && scan_.may_fetch(); ++round) {
      fetch_round();
      if (round == kMaxRoundsWithoutProgress) scan_.apply_limits();
    }
    return result();
  }

 private:
  using Data = RecordSource::Data;

  struct Cursor {
    int32_t partition = 0;
    int64_t before = kNewestPosition;  // the offsets from here on are searched
    int64_t window = 0;                // how many offsets below it the next fetch starts
    int64_t log_start = 0;
    int64_t end = kNewestPosition;
    int32_t fetch_bytes = 0;
    WallMs max_timestamp = std::numeric_limits<WallMs>::max();  // expected below `before`
    bool has_moved = false, has_failed = false;

    int64_t window_start() const { return std::max(before - window, log_start); }
  };
  using Cursors = std::vector<Cursor*>;

  struct Window {
    struct Batch {
      NextBatch stored;
      RecordScan::Range range;
    };
    std::vector<Batch> visible;
    int64_t reached = 0;  // the response covers the offsets below this
    int64_t bytes = 0;
  };

  // ---- Where to start

  void find_bounds() {
    const auto window = static_cast<int64_t>(query_.limit);
    for (const int32_t partition : query_.partitions) {
      if (query_.start == RecordQuery::Start::kNewest)
        cursors_.push_back({partition, kNewestPosition, window});
      else if (const auto given = query_.positions.find(partition); given != query_.positions.end())
        cursors_.push_back({partition, given->second, window});
    }
    Cursors all;
    all.reserve(cursors_.size());
    for (Cursor& cursor : cursors_) all.push_back(&cursor);
    look_up(all, client::kLatest, [](Cursor& cursor, int64_t end) {
      cursor.end = end;
      cursor.before = cursor.before < 0 ? end : std::min(cursor.before, end);
    });
    look_up(unfinished(), client::kEarliest, [](Cursor& cursor, int64_t start) { cursor.log_start = start; });
  }

  std::vector<client::FoundOffset> offsets_of(const Cursors& cursors, int64_t timestamp) {
    std::vector<int32_t> partitions(cursors.size());
    std::ranges::transform(cursors, partitions.begin(), &Cursor::partition);
    return cursors.empty() ? std::vector<client::FoundOffset>() : source_.offsets(partitions, timestamp);
  }

  void look_up(const Cursors& cursors, int64_t timestamp, const auto& take) {
    auto cursor = cursors.begin();
    for (const client::FoundOffset& found : offsets_of(cursors, timestamp)) {
      if (found.known())
        take(**cursor, found.offset);
      else
        give_up(**cursor, found.error);
      ++cursor;
    }
  }

  void fill_queue() {
    Cursors wanted = unfinished();
    if (wanted.empty()) return;
    std::ranges::rotate(wanted, wanted.begin() + static_cast<ptrdiff_t>(query_.rotation % wanted.size()));
    if (wanted.size() > kMaxUnrankedPartitions) {
      const auto found = offsets_of(wanted, kMaxTimestampQuery);
      for (size_t i = 0; i < wanted.size(); ++i)
        if (found[i].error == ErrorCode::kNone && found[i].timestamp >= 0)
          wanted[i]->max_timestamp = found[i].timestamp;
      std::ranges::stable_sort(wanted, std::greater(), &Cursor::max_timestamp);
    }
    for (Cursor* cursor : wanted) cursor->fetch_bytes = scan_.first_fetch_bytes(wanted.size());
    queue_.assign(wanted.begin(), wanted.end());
  }

  void check_read_access() {
    const auto cursor = std::ranges::find(cursors_, false, &Cursor::has_failed);
    if (cursor != cursors_.end()) scan_.check_read_access(cursor->partition, cursor->end);
  }

  void give_up(Cursor& cursor, ErrorCode error) {
    cursor.has_failed = true;
    scan_.note_failure(cursor.partition, error);
  }

  bool wants_more(const Cursor& cursor) const {
    const RecordPage& page = scan_.page();
    return !cursor.has_failed && cursor.before > cursor.log_start && !page.last_dropped(cursor.partition) &&
           page.count_of(cursor.partition) < query_.limit && !page.excludes(cursor.max_timestamp);
  }

  Cursors unfinished() {
    Cursors found;
    for (Cursor& cursor : cursors_)
      if (wants_more(cursor)) found.push_back(&cursor);
    return found;
  }

  // ---- Fetching

  Cursors next_round() {
    Cursors round;
    for (; !queue_.empty() && round.size() < kMaxPartitionsPerRound; queue_.pop_front())
      if (wants_more(*queue_.front())) round.push_back(queue_.front());
    return round;
  }

  void fetch_round() {
    const Cursors round = next_round();
    if (round.empty()) return;
    std::vector<RecordSource::Part> parts;
    parts.reserve(round.size());
    for (const Cursor* cursor : round)
      parts.push_back({cursor->partition, cursor->window_start(), cursor->fetch_bytes});
    const Duration wait = std::exchange(max_wait_, {});
    const std::vector<Data> fetched = scan_.fetch(parts, wait);
    Cursors stalled, out_of_range;
    int64_t bytes = 0;
    for (size_t i = 0; i < round.size(); ++i) {
      const ErrorCode error = error_of(*round[i], fetched[i]);
      if (error == ErrorCode::kOffsetOutOfRange)
        out_of_range.push_back(round[i]);
      else if (error != ErrorCode::kNone)
        give_up(*round[i], error);
      else if (!take_response(*round[i], fetched[i]))
        stalled.push_back(round[i]);
      if (fetched[i].records) bytes += std::ssize(fetched[i].records->bytes());
    }
    for (Cursor* cursor : stalled) handle_stalled(*cursor, bytes, wait);
    queue_.insert(queue_.begin(), stalled.begin(), stalled.end());  // a leader sends its first batch whole
    look_up(out_of_range, client::kEarliest, [&](Cursor& cursor, int64_t start) {
      if (start <= cursor.window_start()) return give_up(cursor, ErrorCode::kOffsetOutOfRange);
      cursor.log_start = start;
      queue_.push_back(&cursor);
    });
  }

  ErrorCode error_of(const Cursor& cursor, const Data& data) const {
    if (data.error_code != 0) return static_cast<ErrorCode>(data.error_code);
    // A new leader may report a lower end than the old one.
    const int64_t readable = query_.read_committed ? data.last_stable_offset : data.high_watermark;
    return readable < cursor.before ? ErrorCode::kOffsetNotAvailable : ErrorCode::kNone;
  }

  void handle_stalled(Cursor& cursor, int64_t round_bytes, Duration waited) {
    if (round_bytes > 0) {
      if (round_bytes < limits_.round_bytes / 2) cursor.fetch_bytes = larger_fetch(cursor.fetch_bytes);
    } else if (waited == Duration::zero()) {
      max_wait_ = kEmptyLogWait;
    } else if (query_.is_tiered) {
      give_up(cursor, ErrorCode::kRequestTimedOut);
    } else {
      scan_.skip_empty({cursor.partition, cursor.window_start(), cursor.before - 1});
      read_window(cursor, {});
    }
  }

  // ---- Reading

  // False: the response has no whole batch.
  bool take_response(Cursor& cursor, const Data& data) {
    const int64_t from = cursor.window_start();
    const Window window = window_of(cursor, data);
    if (window.reached == from) return false;
    if (window.reached == cursor.before) {
      read_window(cursor, window);
      queue_.push_back(&cursor);
    } else {
      cursor.window = std::min(cursor.before - window.reached, window.reached - from);
      cursor.fetch_bytes = larger_fetch(cursor.fetch_bytes);
      queue_.push_front(&cursor);
    }
    return true;
  }

  Window window_of(Cursor& cursor, const Data& data) {
    Window window{.reached = cursor.window_start()};
    client::AbortedFilter aborted(data);
    for (Bytes rest = data.records ? data.records->bytes() : Bytes{}; window.reached < cursor.before;) {
      const NextBatch batch = next_batch(rest);
      if (batch.what == BatchFound::kCorrupt) give_up(cursor, ErrorCode::kCorruptMessage);
      if (!batch.whole()) break;
      rest = rest.subspan(batch.size);
      const bool is_intact = stored_crc_matches(batch.bytes);
      const int64_t last = is_intact ? batch.last_offset().value
                                     : std::max(scan_.skip_corrupt(cursor.partition, batch), window.reached);
      if (last < window.reached) continue;
      const RecordScan::Range range{cursor.partition, window.reached, std::min(last, cursor.before - 1)};
      if (is_intact && is_visible(batch, aborted)) window.visible.push_back({batch, range});
      // The last batch may extend far beyond the window, so its size says nothing about the window's.
      if (last < cursor.before) window.bytes += std::ssize(batch.bytes);
      window.reached = range.last + 1;
    }
    return window;
  }

  bool is_visible(const NextBatch& batch, client::AbortedFilter& aborted) const {
    if (batch.what == BatchFound::kOldMagic) return true;
    return query_.read_committed ? !aborted.drops(batch.header()) : !batch.header().is_control();
  }

  void read_window(Cursor& cursor, const Window& window) {
    const int64_t from = cursor.window_start();
    for (auto batch = window.visible.rbegin(); batch != window.visible.rend(); ++batch) {
      if (!wants_more(cursor) || !scan_.may_read()) return;
      scan_.page().step_back(cursor.partition);
      scan_.read(batch->stored, batch->range, [&](const RecordView& record) {
        cursor.max_timestamp = std::min(cursor.max_timestamp, record.timestamp);
        return true;
      });
      move_back(cursor, batch->range.first);
    }
    move_back(cursor, from);
    const int64_t wider_bytes = window.bytes * (kWindowGrowth + 1);
    if (wider_bytes > kMaxPartitionFetchBytes) return;
    cursor.window = std::min(cursor.window * kWindowGrowth, kMaxWindowOffsets);
    cursor.fetch_bytes = std::max(cursor.fetch_bytes, static_cast<int32_t>(wider_bytes));
  }

  void move_back(Cursor& cursor, int64_t offset) {
    cursor.before = offset;
    cursor.has_moved = true;
    scan_.apply_limits();
  }

  // ---- The result

  Result<json::Object> result() {
    json::Array positions, older;
    size_t unread = 0;
    for (const Cursor& cursor : cursors_) {
      const auto dropped = scan_.page().last_dropped(cursor.partition);
      const int64_t before = dropped ? *dropped + 1 : cursor.before;
      if (before < 0 || before > cursor.log_start)
        older.push_back(position_to_json(cursor.partition, before));
      if (query_.start == RecordQuery::Start::kNewest)
        positions.push_back(position_to_json(
            cursor.partition, cursor.has_failed && !cursor.has_moved ? kNewestPosition : cursor.end));
      unread += !cursor.has_moved && wants_more(cursor);
    }
    if (unread > 0)
      scan_.warnings().add(
          fmt::format("{} of {} partitions were not searched completely, so newer records may be missing. "
                      "Read on, or choose one partition.",
                      unread, cursors_.size()));
    return scan_.result(std::move(positions), 0, std::move(older));
  }

  RecordSource& source_;
  const RecordQuery& query_;
  const SearchLimits& limits_;
  RecordScan scan_;
  std::vector<Cursor> cursors_;
  std::deque<Cursor*> queue_;  // to fetch from
  Duration max_wait_{};        // of the next round
};

}  // namespace

Result<json::Object> search_backwards(RecordSource& source, const RecordQuery& query,
                                      const SearchLimits& limits) {
  return BackwardSearch(source, query, limits).run();
}

}  // namespace moldau::console
