// TimestampSearch: ListOffsets by timestamp, down to the record. Runs in the pool.
#include <memory>

#include "log/parts/log_examiner.h"
#include "log/read/timestamp_search.h"
#include "log/segment/segment.h"
#include "record/record_reader.h"

namespace moldau {
namespace {

std::unexpected<Error> as_error(const Miss& miss) {
  if (miss.error)
    return std::unexpected(
        io::IoError(*miss.error)
            .to_error(miss.corrupt ? ErrorCode::kCorruptMessage : ErrorCode::kKafkaStorageError));
  return fail(ErrorCode::kKafkaStorageError, "internal error: a blocking segment search did not finish");
}

std::unexpected<Error> may_be_in(const SegmentView& view, const DamagedRange& range) {
  return fail(ErrorCode::kCorruptMessage,
              view.stem + ".log is damaged at byte " + std::to_string(range.begin_byte));
}

Status visit_stored_batch(const SegmentView& view, const BatchFrame& frame, int64_t position,
                          const auto& visit) {
  const auto size = static_cast<size_t>(frame.size);
  const auto bytes = std::make_unique_for_overwrite<uint8_t[]>(size);
  const auto read = view.log->read_at(position, {bytes.get(), size});
  if (!read) return std::unexpected(io::IoError(read.error()).to_error());
  if (*read < size) return fail(ErrorCode::kKafkaStorageError, view.log->path() + " is shorter than the log");
  RecordReader reader(RecordLimits::stored());
  const auto outcome = frame.magic == kMagic2 ? reader.scan(BatchHeader(bytes.get()), visit)
                                              : reader.for_each_stored({bytes.get(), size}, visit);
  if (!outcome.ok()) return std::unexpected(to_error(outcome));
  return {};
}

// The largest timestamp from offset `start` on. The batch at `from` is the first one that reaches `start`.
Result<SegmentSearch::MaxTimestamp> scan_for_max(SegmentSearch& search, const SegmentView& view, int64_t from,
                                                 Offset start) {
  SegmentSearch::MaxTimestamp max;
  const auto visit = [&](const RecordSummary& record) {
    if (record.offset >= start && record.timestamp > max.timestamp) max = {record.timestamp, record.offset};
    return Visit::kNext;
  };
  for (int64_t position = from; position < view.size;) {
    const auto frame = search.frame_at(position);
    if (!frame) return as_error(frame.error());
    if (position == from)
      TRY(visit_stored_batch(view, **frame, position, visit));
    else if ((*frame)->max_timestamp > max.timestamp)
      max = {(*frame)->max_timestamp, (*frame)->last_offset};
    position += (*frame)->size;
  }
  return max;
}

// The segment's own maximum also counts the records before the log start. If it may belong to one of them, the rest of the
// segment is read, after `verify` has checked it from that position on.
Result<SegmentSearch::MaxTimestamp> max_of_kept_records(SegmentSearch search, const SegmentView& view,
                                                        std::optional<SegmentSearch::MaxTimestamp> known,
                                                        Offset start, const auto& verify) {
  const auto max = known ? *known : search.max_timestamp();
  if (!max) return as_error(max.error());
  if (view.base >= start) return *max;
  const auto first = search.locate(start);
  if (!first) return as_error(first.error());
  if (!*first) return SegmentSearch::MaxTimestamp();
  const auto frame = search.frame_at((*first)->position);
  if (!frame) return as_error(frame.error());
  if (max->offset > (*frame)->last_offset) return *max;
  TRY(verify((*first)->position));
  return scan_for_max(search, view, (*first)->position, start);
}

}  // namespace

void TimestampSearch::enter(const Candidate& candidate) {
  suspect_ = candidate.view.damaged.empty() ? std::optional(candidate.view.base) : std::nullopt;
}

// The answer depends on these bytes.
Status TimestampSearch::verify(const Candidate& candidate, int64_t from, int64_t to) {
  const SegmentView& view = candidate.view;
  for (const DamagedRange& range : view.damaged)
    if (range.end_byte >= from && (range.begin_byte < to || to == view.size)) return may_be_in(view, range);
  SegmentWalk walk({.base = view.base, .end = view.end, .epochs = candidate.rules.epochs}, from, view.size);
  walk.limit_to(to);
  if (auto done = walk.run(view.log.get()); !done) return std::unexpected(std::move(done).error().to_error());
  for (const DamagedRange& range : walk.judge().ranges())
    if (range.begin_byte < to) return may_be_in(view, range);
  return {};
}

// Among the batch's records from the log start on: the first with a timestamp at or after the wanted one, or with the largest.
Result<std::optional<TimestampSearch::Found>> TimestampSearch::in_batch(const SegmentView& view,
                                                                        const BatchFrame& frame,
                                                                        int64_t position,
                                                                        bool largest) const {
  std::optional<Found> found;
  const auto visit = [&](const RecordSummary& record) {
    const bool counts =
        largest ? !found || record.timestamp > found->timestamp : record.timestamp >= timestamp_;
    if (!counts || record.offset < log_start_) return Visit::kNext;
    found = Found{record.timestamp, record.offset, frame.leader_epoch};
    return largest && record.timestamp != frame.max_timestamp ? Visit::kNext : Visit::kStop;
  };
  TRY(visit_stored_batch(view, frame, position, visit));
  return found;
}

Result<std::optional<TimestampSearch::Found>> TimestampSearch::first_at_or_after() {
  for (Candidate& candidate : candidates_) {
    enter(candidate);
    SegmentView& view = candidate.view;
    SegmentSearch search(files_, view, SegmentSearch::Waiting::kAllowed);
    if (!candidate.max) {
      const auto max = search.max_timestamp();
      if (!max) return as_error(max.error());
      candidate.max = *max;
    }
    if (candidate.max->timestamp < timestamp_) {
      if (!view.damaged.empty()) return may_be_in(view, view.damaged.front());
      view.close_files();
      continue;
    }
    const auto from = search.position_for_timestamp(timestamp_);
    if (!from) return as_error(from.error());
    int64_t verified = *from;
    for (int64_t position = *from; position < view.size;) {
      const auto frame = search.frame_at(position);
      if (!frame) return as_error(frame.error());
      if ((*frame)->max_timestamp >= timestamp_ && (*frame)->last_offset >= log_start_) {
        TRY(verify(candidate, verified, position + (*frame)->size));
        verified = position + (*frame)->size;
        TRY_ASSIGN(auto found, in_batch(view, **frame, position, false));
        if (found) return found;
      }
      position += (*frame)->size;
    }
    TRY(verify(candidate, verified, view.size));
    view.close_files();
  }
  return std::nullopt;
}

Result<std::optional<TimestampSearch::Found>> TimestampSearch::largest() {
  Candidate* best = nullptr;
  for (Candidate& candidate : candidates_) {
    enter(candidate);
    if (!candidate.view.damaged.empty() && (!candidate.max || candidate.view.stale_indexes))
      return may_be_in(candidate.view, candidate.view.damaged.front());
    const auto verify_from = [&](int64_t from) { return verify(candidate, from, candidate.view.size); };
    TRY_ASSIGN(candidate.max, max_of_kept_records({files_, candidate.view, SegmentSearch::Waiting::kAllowed},
                                                  candidate.view, candidate.max, log_start_, verify_from));
    Candidate* other = &candidate;
    if (!best || candidate.max->timestamp > best->max->timestamp) std::swap(best, other);
    if (other) other->view.close_files();
  }
  if (!best || best->max->timestamp < 0) return std::nullopt;
  enter(*best);
  SegmentSearch search(files_, best->view, SegmentSearch::Waiting::kAllowed);
  const auto at = search.locate(best->max->offset);
  if (!at) return as_error(at.error());
  const bool located = *at && (*at)->base_offset <= best->max->offset;
  TRY(verify(*best, located ? (*at)->position : 0, *at ? (*at)->position + (*at)->size : best->view.size));
  if (!*at) return std::nullopt;
  const auto frame = search.frame_at((*at)->position);
  if (!frame) return as_error(frame.error());
  return in_batch(best->view, **frame, (*at)->position, true);
}

void TimestampSearch::run() {
  found_ = timestamp_ == kMaxTimestamp ? largest() : first_at_or_after();
  if (found_ || found_.error().code != ErrorCode::kCorruptMessage) suspect_.reset();
}

std::unique_ptr<TimestampSearch> TimestampSearch::prepare(const LogParts& log, WallMs timestamp) {
  auto search = std::make_unique<TimestampSearch>();
  search->files_ = &log.files.disk();
  search->timestamp_ = timestamp;
  search->log_start_ = log.segments.local_start();
  for (size_t i = log.segments.floor(log.segments.local_start()); i < log.segments.count(); ++i) {
    const Segment& segment = log.segments[i];
    if (segment.max_timestamp_known && timestamp != kMaxTimestamp && segment.max_timestamp < timestamp &&
        !log.damage.bad_indexes().contains(segment.base))
      continue;
    TimestampSearch::Candidate& candidate = search->candidates_.emplace_back(log.segments.view_of(i));
    candidate.rules = LogExaminer::rules(log, i);
    candidate.view.stem = segment.path(log.files.directory(), "");
    // Beside a damaged range, too low a maximum gives an error. Without one, it would hide the segment.
    if (segment.max_timestamp_known && (!candidate.view.stale_indexes || !candidate.view.damaged.empty()))
      candidate.max = {segment.max_timestamp, segment.max_timestamp_offset};
  }
  return search;
}

}  // namespace moldau
