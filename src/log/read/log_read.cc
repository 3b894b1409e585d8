// Log: reading. The common read, at the tail, finds everything in RecentBatches; the others search the indexes, on the lane
// as far as their pages are in memory.
#include <algorithm>

#include "base/simulation_hooks.h"
#include "log/parts/log_examiner.h"
#include "log/read/log_reader.h"
#include "log/segment/segment.h"

namespace moldau {
namespace {

constexpr int kMaxColdTxnIndexes = 16;  // for one trip to the pool: each holds a descriptor
constexpr int64_t kMaxVerifiedOnLane = 64 << 10;

std::unexpected<Error> read_error(const std::string& name, const Miss& miss) {
  return fail(miss.corrupt ? ErrorCode::kCorruptMessage : ErrorCode::kKafkaStorageError,
              name + ": cannot read: " + miss.error->message, shortage_of(*miss.error));
}

std::unexpected<Error> damaged_at(const std::string& name, Offset offset) {
  return fail(ErrorCode::kCorruptMessage,
              name + ": the log is damaged at offset " + std::to_string(offset.value));
}

bool has_aborts(const Segment& segment) {
  return segment.growing ? segment.growing->txns.count() != 0 : segment.txn_entries != 0;
}

bool has_aborts_from(const LogParts& log, size_t index) {
  while (index < log.segments.count() && !has_aborts(log.segments[index])) ++index;
  return index < log.segments.count();
}

}  // namespace

Search<ColdRead::Verified> ColdRead::verify(SegmentSearch& search, int64_t size, const ColdQuestion& question,
                                            Verification how, bool only_cache) {
  int64_t from = question.position;
  if (how.after_gap) {  // a damaged header may have hidden the batch from the search
    TRY_ASSIGN(from, search.position_before(question.from));
  }
  for (const DamagedRange& known : std::exchange(how.rules.known, {})) {
    if (known.end <= question.from)
      from = std::max(from, known.end_byte), how.rules.base = std::max(how.rules.base, known.end);
    else
      size = std::min(size, known.begin_byte), how.rules.end = std::min(how.rules.end, known.first);
  }
  // Everything before `from` ends below the target, so the search has followed a raised base offset.
  if (question.position < from) return Verified{.end = question.position, .met_damage = true};
  if (only_cache && how.end - from > kMaxVerifiedOnLane) return std::unexpected(Miss{});
  TRY_ASSIGN(const auto file, search.log_file());
  Verified verified{.end = how.end};
  SegmentWalk walk(std::move(how.rules), from, size, {.on_batch = [&](const ScannedBatch& batch) {
                     if (batch.end_position() <= how.end) verified.next = batch.frame.next_offset();
                   }});
  walk.limit_to(how.end);
  if (how.copies) {
    verified.copy = Buffer::allocate(static_cast<size_t>(how.end - question.position));
    walk.copy_to(verified.copy.span(), question.position);
  }
  if (only_cache) walk.use_only_cache();
  if (const auto done = walk.run(file.get()); !done)
    return std::unexpected(only_cache && done.error().kind == io::IoError::Kind::kBusy ? Miss{}
                                                                                       : Miss{done.error()});
  verified.met_damage = !walk.judge().ranges().empty();
  if (verified.met_damage) verified.end = std::min(how.end, walk.judge().ranges().front().begin_byte);
  // This includes a partial last batch. A read that returns all of that batch reaches further, and so verifies it.
  if (!verified.met_damage && !only_cache) file->note_verified(from, how.end - from);
  if (walk.copied_end() < verified.end) verified.copy = {};
  return verified;
}

// Verifies what a read is about to return, unless this process has just written or verified it.
class LogReader::Verifier {
 public:
  Verifier(LogParts& log, size_t index, Offset offset) : log_(log), index_(index), offset_(offset) {}

  bool may_skip(const ReadRequest& request, const io::FileRange& range) const {
    if (log_.damage.suspects().lower_bound(log_.segments[index_].base) != log_.damage.suspects().end())
      return false;
    if (is_hot(range)) return true;
    // Only a verification finds LogRead::verified_end, without which a damaged index could hide an aborted transaction.
    if (request.aborted_transactions && has_aborts_from(log_, index_)) return false;
    return range.length > kMaxVerifiedOnLane && range.file->is_trusted(range.position, range.length);
  }

  // Shortens out.range to its intact beginning, or sets out.cold. With `copies`, the checked bytes replace the file.
  Status verify(bool after_gap, ColdRead* answered, LogRead& out, bool copies = false) const {
    const Segment& segment = log_.segments[index_];
    io::FileRange& range = out.range;
    const ColdQuestion question{ColdQuestion::Kind::kVerify, segment.base, offset_, Offset(0),
                                range.position};
    const ColdRead::Verification how{LogExaminer::rules(log_, index_), range.position + range.length,
                                     after_gap, copies};
    const auto found = LogReader(log_).search<ColdRead::Verified>(
        index_, answered, question, out.cold,
        [&](SegmentSearch& search) { return ColdRead::verify(search, segment.size, question, how, true); });
    if (!found && found.error().error) return read_error(log_.files.name(), found.error());
    if (!found) {
      out.cold->lookups_.back().verification = how;
      return {};
    }
    if (found->met_damage) log_.damage.suspect(segment.base);
    if (found->met_damage && found->end <= range.position) return damaged_at(log_.files.name(), offset_);
    range.length = std::min(range.length, found->end - range.position);
    out.verified_end = found->next;
    if (copies && !found->copy.empty()) {
      out.copy = found->copy.slice(0, static_cast<size_t>(range.length));
      range.file = nullptr;
    }
    return {};
  }

 private:
  bool is_hot(const io::FileRange& range) const {
    Segment& segment = log_.segments[index_];
    if (&segment != &log_.segments.active() || range.position < segment.hot_from) return false;
    if (range.length <= kMaxVerifiedOnLane && !log_.recent.find(offset_)) return false;
    if (range.file->cached(range.position, range.length)) return range.file->fresh_from(range.position);
    segment.hot_from = segment.size;
    return false;
  }

  LogParts& log_;
  size_t index_;
  Offset offset_;
};

void ColdRead::run(Lookup& lookup) {
  if (lookup.writable && !lookup.view.log) {
    auto file = files_->open(lookup.view.stem + std::string(kLogSuffix), io::OpenMode::kReadWrite);
    lookup.writable = file.has_value();  // otherwise the search reports what is wrong
    if (file) lookup.view.log = std::move(*file);
  }
  SegmentSearch search(files_, lookup.view, SegmentSearch::Waiting::kAllowed);
  const ColdQuestion& q = lookup.question;
  const auto keep = [&](auto&& found, auto&& make) {
    if (found)
      lookup.answer = make(*found);
    else
      lookup.miss = found.error();
  };
  switch (q.kind) {
    case ColdQuestion::Kind::kLocate:
      keep(search.locate(q.from), [](auto& located) { return Answer(located); });
      break;
    case ColdQuestion::Kind::kOffsetBound:
      keep(search.offset_bound(q.position), [](Offset bound) { return Answer(bound); });
      break;
    case ColdQuestion::Kind::kAborted: {
      Aborted aborted;
      keep(search.collect_aborted(q.from, q.below, aborted.found), [&](bool complete) {
        aborted.complete = complete;
        return Answer(std::move(aborted));
      });
      break;
    }
    case ColdQuestion::Kind::kVerify:
      keep(verify(search, lookup.view.size, q, lookup.verification, false),
           [](auto& verified) { return Answer(verified); });
      break;
    case ColdQuestion::Kind::kOpen: keep(search.log_file(), [](auto&) { return Answer(); }); break;
  }
  lookup.index_damaged = search.index_damaged();
  lookup.done = true;
}

void ColdRead::run() {
  for (Lookup& lookup : lookups_)
    if (!lookup.done) run(lookup);
}

// Keeps the files that a cold read had to open, and what it learnt about them.
void LogReader::install(ColdRead& answered) {
  if (answered.layout_ != log_.segments.layout()) return;
  for (ColdRead::Lookup& lookup : answered.lookups_) {
    const size_t index = log_.segments.floor(lookup.view.base);
    Segment& segment = log_.segments[index];
    if (!lookup.done || segment.base != lookup.view.base) continue;
    if (lookup.index_damaged && lookup.view.damaged.empty() && !lookup.view.stale_indexes)
      log_.damage.suspect(segment.base);
    if (!segment.files) segment.files = std::make_unique<SegmentFiles>();
    const auto keep = [&](FileSlot& slot, std::shared_ptr<const io::File>& file) {
      if (file && !slot.open_file()) slot.put(std::const_pointer_cast<io::File>(file), log_.files.cache());
      file.reset();
    };
    if (index + 1 < log_.segments.count() || lookup.writable) keep(segment.files->log, lookup.view.log);
    if (!segment.growing) {  // while it grows its files are opened for writing
      keep(segment.files->offsets, lookup.view.offsets);
      keep(segment.files->times, lookup.view.times);
      keep(segment.files->txns, lookup.view.txns);
      if (segment.offset_entries == kUnknownEntries) segment.offset_entries = lookup.view.offset_entries;
      if (segment.txn_entries == kUnknownEntries) segment.txn_entries = lookup.view.txn_entries;
    }
  }
}

template <class T, class Run>
Search<T> LogReader::search(size_t index, ColdRead* answered, const ColdQuestion& question,
                            std::shared_ptr<ColdRead>& cold, const Run& run) {
  if (answered && answered->layout_ == log_.segments.layout())
    for (const ColdRead::Lookup& known : answered->lookups_)
      if (known.done && known.question == question) {
        if (known.miss && (known.miss->corrupt || (known.miss->error && !may_heal(*known.miss->error))))
          log_.damage.suspect(question.segment);
        if (known.miss) return std::unexpected(*known.miss);
        if (const T* answer = std::get_if<T>(&known.answer)) return *answer;
      }
  SegmentView view = log_.segments.view_of(index);
  if (view.log || question.kind == ColdQuestion::Kind::kAborted) {
    SegmentSearch quick(nullptr, view, SegmentSearch::Waiting::kNever);
    auto found = run(quick);
    if ((!found && found.error().corrupt) ||
        (quick.index_damaged() && view.damaged.empty() && !view.stale_indexes))
      log_.damage.suspect(question.segment);
    if (found || found.error().error) return found;
  }
  if (!cold) {
    cold = std::make_shared<ColdRead>();
    cold->files_ = &log_.files.disk();
    cold->layout_ = log_.segments.layout();
    if (answered && answered->layout_ == log_.segments.layout()) cold->lookups_ = answered->lookups_;
  }
  view = log_.segments.view_of(index);
  view.stem = log_.segments[index].path(log_.files.directory(), "");
  cold->lookups_.push_back({.question = question,
                            .view = std::move(view),
                            .answer = {},
                            .miss = {},
                            .writable = index + 1 == log_.segments.count()});
  return std::unexpected(Miss{});
}

Search<std::optional<Located>> LogReader::locate(size_t index, Offset target, ColdRead* answered,
                                                 std::shared_ptr<ColdRead>& cold) {
  if (index + 1 == log_.segments.count()) {
    if (target >= log_.segments.end()) return std::nullopt;
    if (const auto recent = log_.recent.find(target)) return recent;
  }
  return search<std::optional<Located>>(index, answered,
                                        {ColdQuestion::Kind::kLocate, log_.segments[index].base, target},
                                        cold, [&](SegmentSearch& s) { return s.locate(target); });
}

Result<LogRead> LogReader::read(const ReadRequest& request, const std::shared_ptr<ColdRead>& answered) {
  if (request.offset < log_.segments.log_start() || request.offset > log_.segments.end())
    return fail(ErrorCode::kOffsetOutOfRange, log_.files.name() + ": offset " +
                                                  std::to_string(request.offset.value) + " is outside of " +
                                                  std::to_string(log_.segments.log_start().value) + " to " +
                                                  std::to_string(log_.segments.end().value));
  if (log_.segments.is_remote(request.offset) && !request.only_aborted)
    return fail(ErrorCode::kOffsetMovedToTieredStorage,
                log_.files.name() + ": no local segment has this offset");
  if (answered) install(*answered);
  Offset bound = std::min(request.upper_bound, log_.segments.end());
  if (const auto& stale = log_.damage.stale_producer_state();
      stale && request.aborted_transactions && request.offset < std::min(bound, stale->end)) {
    if (request.offset >= stale->transactions || (request.only_aborted && bound > stale->transactions))
      return fail(ErrorCode::kCorruptMessage,
                  log_.files.name() + ": damage hides which transactions were aborted");
    bound = std::min(bound, stale->transactions);
  }
  LogRead out;
  if (request.only_aborted) {
    TRY(collect_aborted(0, request, answered.get(), out));
    return out;
  }
  if (request.offset == log_.segments.end()) {  // as most that wait: touches no segment but the last
    out.segment_base = log_.segments.active().base, out.position = log_.segments.active().size;
    if (request.tail_cache) log_.tail.on_read(*request.tail_cache);
    return out;
  }
  size_t index = log_.segments.floor(request.offset);
  if (request.offset < bound) {
    for (; index < log_.segments.count(); ++index) {
      TRY_ASSIGN(const bool done, read_segment(index, request, bound, answered.get(), out));
      if (done) return out;
    }
    index = log_.segments.count() - 1;  // records above the offset are gone: an empty answer at the log's end
  }
  out.segment_base = log_.segments[index].base;
  if (const auto recent = log_.recent.find(request.offset))
    out.position = recent->position;
  else
    out.position = kUnknownPosition;
  return out;
}

// True: `out` is the answer, possibly that the disk has to be asked. False: the segment has nothing at or above the offset.
Result<bool> LogReader::read_segment(size_t index, const ReadRequest& request, Offset bound,
                                     ColdRead* answered, LogRead& out) {
  Segment& segment = log_.segments[index];
  const DamagedRange* damage = log_.damage.next_from(request.offset);
  if (damage && damage->segment != segment.base) damage = nullptr;
  if (damage && (damage->first <= request.offset || damage->begin_byte == 0))
    return damaged_at(log_.files.name(), damage->first);
  if (segment.size == 0) return false;
  const auto at = locate(index, request.offset, answered, out.cold);
  if (!at && at.error().error) return read_error(log_.files.name(), at.error());
  int64_t limit = damage ? damage->begin_byte : segment.size;
  if (bound < (damage ? damage->first : log_.segments.end_of(index))) {
    const auto end = locate(index, bound, answered, out.cold);
    if (!end && end.error().error) return read_error(log_.files.name(), end.error());
    if (end && *end) limit = std::min(limit, (*end)->position);
  }
  if (out.cold) return true;
  if (damage && (!*at || (*at)->position >= damage->begin_byte))
    return damaged_at(log_.files.name(), damage->first);
  const Verifier verifier(log_, index, request.offset);
  if (!*at) {
    LogRead rest{.range = {nullptr, segment.size, 0}};
    TRY(verifier.verify(true, answered, rest));
    out.cold = std::move(rest.cold);
    return out.cold != nullptr;
  }
  const Located& batch = **at;

  out.segment_base = segment.base;
  out.position = batch.position;
  const int64_t allowed = std::max(request.max_bytes, request.min_one_message ? batch.size : 0);
  const int64_t length = std::min(limit - batch.position, allowed);
  const bool at_tail = request.tail_cache && index + 1 == log_.segments.count() &&
                       segment.size - batch.position <= TailCache::kMaxRange;
  if (at_tail) log_.tail.on_read(*request.tail_cache);
  if (length <= 0) {
    // A damaged header may be what puts this batch beyond the bound.
    if (allowed > 0 && !log_.recent.find(request.offset)) {
      LogRead first{.range = {nullptr, batch.position, batch.size}};
      TRY(verifier.verify(true, answered, first));
      out.cold = std::move(first.cold);
    }
    return true;
  }
  if (at_tail && length <= request.max_copied) out.copy = log_.tail.read(batch.position, length);
  if (out.copy.empty() && (!segment.files || !segment.files->log.open_file())) {
    (void)search<std::monostate>(
        index, answered, {ColdQuestion::Kind::kOpen, segment.base}, out.cold,
        [](SegmentSearch&) -> Search<std::monostate> { return std::unexpected(Miss{}); });
    if (out.cold) return true;
    if (!segment.files) segment.files = std::make_unique<SegmentFiles>();
  }
  out.range = {nullptr, batch.position, length};
  if (out.copy.empty()) {
    auto file = log_.segments.open_slot(segment.files->log, segment, kLogSuffix, io::OpenMode::kReadWrite);
    const bool missing = !file && file.error().kind == io::IoError::Kind::kNotFound;
    if (missing) log_.damage.suspect(segment.base);
    if (!file) return read_error(log_.files.name(), Miss{file.error(), missing});
    out.range.file = std::move(*file);
    const bool after_gap = batch.base_offset > request.offset;
    out.range.seen_cached = !after_gap && verifier.may_skip(request, out.range);
    if (!out.range.seen_cached) TRY(verifier.verify(after_gap, answered, out, length <= request.max_copied));
    if (out.cold) return true;
  }
  out.first_batch_bytes = batch.size;
  out.first_entry_incomplete = allowed < batch.size;
  if (request.aborted_transactions) TRY(collect_aborted(index, request, answered, out));
  return true;
}

Status LogReader::collect_aborted(size_t index, const ReadRequest& request, ColdRead* answered,
                                  LogRead& out) {
  if (!has_aborts_from(log_, index)) return {};

  const int64_t end_position = out.range.position + out.range.length;
  Offset below = request.only_aborted ? request.upper_bound : log_.segments.end_of(index);
  if (!request.only_aborted && end_position < log_.segments[index].size) {
    const auto bound = search<Offset>(
        index, answered,
        {ColdQuestion::Kind::kOffsetBound, log_.segments[index].base, Offset(0), Offset(0), end_position},
        out.cold, [&](SegmentSearch& s) { return s.offset_bound(end_position); });
    if (!bound && bound.error().error) return read_error(log_.files.name(), bound.error());
    if (!bound) return {};
    below = std::max(*bound, out.verified_end);  // the index may be damaged
  }
  int misses_left = internal_limit("transaction indexes of a cold read", kMaxColdTxnIndexes);
  for (bool stable = false; !stable && misses_left > 0 && index < log_.segments.count(); ++index) {
    const Segment& segment = log_.segments[index];
    stable = segment.aborted.is_stable_below(below);
    if (!has_aborts(segment) || !segment.aborted.may_begin_below(below)) continue;
    // A result holds only for the records that were stable when it was requested, so a longer read must ask again.
    const auto found = search<ColdRead::Aborted>(
        index, answered,
        {ColdQuestion::Kind::kAborted, log_.segments[index].base, request.offset, below, end_position},
        out.cold, [&](SegmentSearch& s) -> Search<ColdRead::Aborted> {
          ColdRead::Aborted aborted;
          const auto complete = s.collect_aborted(request.offset, below, aborted.found);
          if (!complete) return std::unexpected(complete.error());
          aborted.complete = *complete;
          return aborted;
        });
    if (!found && found.error().error) return read_error(log_.files.name(), found.error());
    if (!found) {
      --misses_left;
      continue;
    }
    out.aborted.insert(out.aborted.end(), found->found.begin(), found->found.end());
    if (found->complete) break;
  }
  return {};
}

}  // namespace moldau
