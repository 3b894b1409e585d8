// Log: appending, and beginning new segments.
#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "log/segment/segment.h"
#include "log/state/batch_frame.h"
#include "log/state/mirror_seal.h"
#include "log/write/append_rules.h"
#include "log/write/log_appender.h"

namespace moldau {
namespace {

bool whole_batch(Bytes bytes) {
  if (bytes.size() < kBatchHeaderSize) return false;
  const BatchHeader header(bytes.data());
  return header.magic() == kMagic2 &&
         header.batch_length() >= static_cast<int32_t>(kBatchHeaderSize - kBatchOverhead) &&
         header.size() <= bytes.size() && header.last_offset_delta() >= 0;
}

// A descriptor takes writes even after its file was deleted or moved away, and the next start would not find them.
// True if the log must roll. A new file of the same name would be overwritten if the operator moves the old one back.
bool leave_vanished_file(LogParts& log, WallMs now_ms) {
  constexpr WallMs kCheckIntervalMs = 1000;
  const Segment& segment = log.segments.active();
  if (now_ms / kCheckIntervalMs == segment.touched_ms / kCheckIntervalMs) return false;
  if (segment.swapping || !segment.files || !segment.files->log.open_file()) return false;
  const auto named = log.files.disk().status(segment.path(log.files.directory(), kLogSuffix));
  if (named ? named->size >= segment.size : named.error().kind != io::IoError::Kind::kNotFound) return false;
  if (segment.size == 0) segment.files->log.close();
  log.damage.suspect(segment.base);
  return segment.size > 0;
}

}  // namespace

struct LogAppender::Appending {
  Bytes bytes;
  Offset first{-1};
  Offset last{-1};
  WallMs max_timestamp = -1;
  ProducerAppend producers;
  bool rolled = false;

  // Takes one batch with its final offsets. A duplicate ends the append.
  Result<std::optional<DuplicateBatch>> add(const BatchHeader& batch) {
    if (first.value < 0) first = batch.base_offset();
    last = batch.last_offset();
    max_timestamp = std::max(max_timestamp, batch.max_timestamp());
    return producers.add(batch);
  }
  // Takes one message of formats 0 or 1, which has no producer. A wrapper hides its first offset: `next` is a lower bound.
  void add_legacy(const BatchFrame& frame, Offset next) {
    if (first.value < 0)
      first = frame.wrapper ? std::max(next, frame.last_offset - int64_t{std::numeric_limits<int32_t>::max()})
                            : frame.base_offset;
    last = frame.last_offset;
    max_timestamp = std::max(max_timestamp, frame.max_timestamp);
  }
};

Result<AppendResult> LogAppender::append_as_leader(MutableBytes batches, const AppendOptions& how) {
  TRY(log_.files.usable());
  Appending a{.bytes = batches,
              .producers = ProducerAppend(log_.producers.state(), producer_rules(how, log_.options))};
  Offset next = log_.segments.end();
  for (size_t at = 0; at < batches.size();) {
    if (!whole_batch(batches.subspan(at)))
      return fail(ErrorCode::kInvalidRecord,
                  log_.files.name() + ": the appended bytes are not valid record batches");
    stamp_batch(batches.data() + at, next, how.leader_epoch);
    if (!parse_batch_frame(batches.subspan(at)))
      return fail(ErrorCode::kInvalidRecord,
                  log_.files.name() + ": the batch's offsets exceed the largest offset");
    const BatchHeader batch(batches.data() + at);
    TRY_ASSIGN(const auto duplicate, a.add(batch));
    if (duplicate)
      return AppendResult{.first_offset = duplicate->first_offset,
                          .last_offset = duplicate->last_offset,
                          .log_start = log_.segments.log_start(),
                          .duplicate_timestamp = duplicate->timestamp,
                          .duplicate = true};
    next = batch.next_offset();
    at += batch.size();
  }
  return append(a, how);
}

Result<AppendResult> LogAppender::append_as_follower(Bytes batches, const AppendOptions& how) {
  TRY(log_.files.usable());
  Appending a{.bytes = batches,
              .producers = ProducerAppend(log_.producers.state(), {.origin = AppendOrigin::kReplication})};
  Offset next = log_.segments.end();
  for (size_t at = 0; at < batches.size();) {
    const auto batch = parse_batch_frame(batches.subspan(at));
    if (!batch || static_cast<size_t>(batch->size) > batches.size() - at)
      return fail(ErrorCode::kInvalidRecord,
                  log_.files.name() + ": the appended bytes are not valid record batches");
    if (how.leader_epoch.value >= 0 && batch->leader_epoch > how.leader_epoch) {
      // Of a leader that this replica doesn't follow yet: it will be fetched again when it does.
      a.bytes = batches.first(at);
      break;
    }
    if (batch->base_offset < next) {
      if (at == 0)
        return fail(ErrorCode::kOffsetOutOfRange, log_.files.name() + ": offset " +
                                                      std::to_string(batch->base_offset.value) +
                                                      " is below log end " + std::to_string(next.value));
      return fail(ErrorCode::kInvalidRecord, log_.files.name() + ": offset " +
                                                 std::to_string(batch->base_offset.value) + " comes after " +
                                                 std::to_string(next.value - 1));
    }
    if (batch->magic == kMagic2) {
      TRY(a.add(BatchHeader(batches.data() + at)));
    } else {
      a.add_legacy(*batch, next);
    }
    next = batch->next_offset();
    const bool seals = batch->magic == kMagic2 && is_mirror_seal(BatchHeader(batches.data() + at));
    at += static_cast<size_t>(batch->size);
    if (seals) a.bytes = batches = batches.first(at);
  }
  return append(a, how);
}

Result<AppendResult> LogAppender::append(Appending& a, const AppendOptions& how) {
  if (a.bytes.empty())
    return AppendResult{.first_offset = log_.segments.end(),
                        .last_offset = log_.segments.end() - 1,
                        .log_start = log_.segments.log_start()};
  // A follower takes what its leader wrote under a larger segment.bytes: the bytes get a segment of their own.
  TRY(check_fits_segment(log_.files, a.bytes, how, log_.options));
  const bool rolls = leave_vanished_file(log_, how.now_ms) || must_roll(a, how.now_ms);
  if (pending_open_ || (how.open_files == OpenFiles::kInPool && defer_open(a, rolls)))
    return AppendResult{.log_start = log_.segments.log_start(), .needs_open = true};
  if (rolls) {
    TRY(begin_segment(log_, next_segment_base(a), how.now_ms));
    a.rolled = true;
  }
  if (a.last - log_.segments.active().base > std::numeric_limits<int32_t>::max())
    return fail(ErrorCode::kInvalidRecord, log_.files.name() + ": offsets " + std::to_string(a.first.value) +
                                               " to " + std::to_string(a.last.value) +
                                               " don't fit one segment");
  TRY(write(a));
  note_appended(a, how);
  return AppendResult{.first_offset = a.first,
                      .last_offset = a.last,
                      .log_start = log_.segments.log_start(),
                      .bytes = static_cast<int64_t>(a.bytes.size()),
                      .rolled = a.rolled};
}

bool LogAppender::must_roll(const Appending& a, WallMs now_ms) const {
  const Segment& segment = log_.segments.active();
  if (a.last - segment.base > std::numeric_limits<int32_t>::max()) return a.first > segment.base;
  if (segment.size == 0) return false;
  if (segment.size > log_.options.segment_bytes - static_cast<int64_t>(a.bytes.size())) return true;
  // New records must not keep a large segment on the disk whose records are all deleted.
  constexpr int64_t kLargeSegmentBytes = 1 << 20;
  if (log_.segments.log_start() == log_.segments.end() && segment.size >= kLargeSegmentBytes) return true;
  const int64_t waited = segment.first_timestamp >= 0 ? ms_between(segment.first_timestamp, a.max_timestamp)
                                                      : ms_between(segment.created_ms, now_ms);
  if (waited > ms_between(segment.jitter_ms, log_.options.roll_ms())) return true;
  const auto room = [&](size_t entry) {
    return static_cast<int64_t>(log_.options.segment_index_bytes) / static_cast<int64_t>(entry);
  };
  // The time index keeps one entry free for the segment's end. At least one entry each, so that no segment rolls at once.
  return segment.growing->offsets.count() >= std::max<int64_t>(1, room(OffsetEntry::kSize)) ||
         segment.growing->times.count() >= std::max<int64_t>(1, room(TimeEntry::kSize) - 1);
}

// A gap that a follower copies lies inside the new segment. Between two segments it would look like a lost tail.
Offset LogAppender::next_segment_base(const Appending& a) const {
  const bool fits = a.last - log_.segments.end() <= std::numeric_limits<int32_t>::max();
  return fits && !is_planted(PlantedBug::kRecoveryTruncatesAtGap) ? log_.segments.end() : a.first;
}

Status LogAppender::write(const Appending& a) {
  Segment& segment = log_.segments.active();
  if (!segment.files) segment.files = std::make_unique<SegmentFiles>();
  auto file = log_.segments.open_slot(segment.files->log, segment, kLogSuffix, io::OpenMode::kReadWrite);
  if (!file && file.error().kind == io::IoError::Kind::kNotFound) {  // its batches become a damaged range
    log_.damage.suspect(segment.base);
    log_.durable.names_pending = true;
    ++log_.durable.segment_names;
    file = log_.segments.open_slot(segment.files->log, segment, kLogSuffix, io::OpenMode::kCreate);
  }
  if (!file) return log_.files.storage_error("open the segment", file.error(), !may_heal(file.error()));
  const auto written = (*file)->write_at(segment.size, a.bytes);
  if (written) return {};
  // Nothing partial may stay: what comes next begins where this did.
  const auto undone = (*file)->truncate(segment.size);
  return log_.files.storage_error("append", written.error(), !may_heal(written.error()) || !undone);
}

namespace {

void add_time_entry(GrowingIndexes& growing, const Segment& segment) {
  if (segment.max_timestamp <= growing.last_indexed_timestamp) return;
  growing.times.append(
      {segment.max_timestamp, static_cast<int32_t>(segment.max_timestamp_offset - segment.base)});
  growing.last_indexed_timestamp = segment.max_timestamp;
}

void add_active_segment(LogParts& log, Offset base, std::shared_ptr<io::File> file, WallMs now_ms) {
  log.durable.names_pending = true;
  ++log.durable.segment_names;
  if (log.durable.may_end_in_gap || base != log.segments.end()) log.durable.gap_before = base;
  Segment& closed = log.segments.active();
  add_time_entry(*closed.growing, closed);  // the last entry of a closed segment tells its largest timestamp
  closed.max_timestamp_known = true;
  log.producers.take_snapshot(base);

  Segment& fresh = log.segments.add_empty(base, log.options, now_ms);
  fresh.files = std::make_unique<SegmentFiles>();
  fresh.files->log.put(std::move(file), log.files.cache());
  log.recent.clear();
  log.tail.forget();
}

}  // namespace

void LogAppender::note_appended(Appending& a, const AppendOptions& how) {
  const WallMs now_ms = how.now_ms;
  Segment& segment = log_.segments.active();
  GrowingIndexes& growing = *segment.growing;
  log_.tail.on_append(segment.size, a.bytes);
  for (size_t at = 0; at < a.bytes.size();) {
    const auto frame = parse_batch_frame(a.bytes.subspan(at));
    ASSERT(frame, "an append consists of batches");
    const BatchFrame& batch = *frame;
    const int64_t size = batch.size;
    if (segment.size == 0) segment.first_timestamp = batch.max_timestamp;
    if (batch.max_timestamp > segment.max_timestamp)
      segment.max_timestamp = batch.max_timestamp, segment.max_timestamp_offset = batch.last_offset;
    if (growing.bytes_since_entry > log_.options.index_interval_bytes) {
      growing.offsets.append(
          {static_cast<int32_t>(batch.last_offset - segment.base), static_cast<int32_t>(segment.size)});
      add_time_entry(growing, segment);
      growing.bytes_since_entry = 0;
    }
    growing.bytes_since_entry += size;
    if (segment.header_sum) segment.header_sum->add(batch);
    log_.epochs.assign(batch.leader_epoch, batch.base_offset);
    log_.recent.add(batch.base_offset, batch.next_offset(), segment.size, size);
    log_.segments.resize(segment, segment.size + size);
    at += static_cast<size_t>(size);
  }
  segment.touched_ms = now_ms;
  log_.durable.may_end_in_gap = false;
  log_.segments.set_end(a.last + 1);
  log_.note_extent();
  for (const AbortedTransaction& txn : a.producers.commit(now_ms)) {
    growing.txns.append({txn});
    segment.aborted.add(txn);
  }
  if (growing.offsets.worth_writing() || growing.times.worth_writing() || growing.txns.worth_writing())
    write_index_tails(segment, how.open_files);
}

// Best effort: what fails stays in memory and is written with the next flush.
void LogAppender::write_index_tails(Segment& segment, OpenFiles open_files) {
  if (log_.works.flushing) return;  // the flush is writing them
  const auto write = [&](auto& tail, FileSlot& slot, std::string_view suffix) {
    if (!tail.worth_writing()) return;
    if (!slot.open_file() && open_files == OpenFiles::kInPool) return;  // the next append has it opened
    const auto file = log_.segments.open_slot(slot, segment, suffix, io::OpenMode::kCreate);
    if (!file) return;
    if (tail.written() == 0 && !(*file)->truncate(0)) return;  // a crash may have left a file behind
    log_.durable.names_pending = true;
    const std::string bytes = tail.unwritten();
    if ((*file)->write_at(tail.write_position(), as_bytes(bytes))) tail.mark_written(tail.count());
  };
  write(segment.growing->offsets, segment.files->offsets, kOffsetIndexSuffix);
  write(segment.growing->times, segment.files->times, kTimeIndexSuffix);
  write(segment.growing->txns, segment.files->txns, kTxnIndexSuffix);
  if (segment.growing->txns.written() > 0) segment.txn_entries = segment.growing->txns.written();
}

Status LogAppender::roll(WallMs now_ms) {
  TRY(log_.files.usable());
  if (log_.segments.active().size == 0) return {};
  ASSERT(!pending_open_, "the pool may be creating this segment");
  return begin_segment(log_, log_.segments.end(), now_ms);
}

Status begin_segment(LogParts& log, Offset base, WallMs now_ms) {
  base = std::max(base, log.segments.end());
  ASSERT(base > log.segments.active().base, "a segment begins where another one does");
  auto file = log.files.disk().open(log.files.path(base, kLogSuffix), io::OpenMode::kTruncate);
  if (!file) return log.files.storage_error("create a segment", file.error(), !may_heal(file.error()));
  add_active_segment(log, base, std::move(*file), now_ms);
  return {};
}

// ---- opening files in the pool

void SegmentOpen::run() {
  for (Wanted& wanted : wanted_) wanted.file = files_->open(stem_ + std::string(wanted.suffix), wanted.mode);
}

void LogAppender::defer_roll() {
  pending_open_ = std::make_shared<SegmentOpen>();
  pending_open_->files_ = &log_.files.disk();
  pending_open_->stem_ = log_.files.path(log_.segments.end(), "");
  pending_open_->rolls_ = true;
  pending_open_->wanted_.push_back({kLogSuffix, io::OpenMode::kTruncate});
  ++log_.works.count;
}

// True if the append has to wait for a file.
bool LogAppender::defer_open(const Appending& a, bool rolls) {
  // A segment that starts beyond the log end must not exist without its first batch.
  if (rolls && next_segment_base(a) != log_.segments.end()) return false;
  if (rolls) return defer_roll(), true;
  Segment& segment = log_.segments.active();
  if (segment.swapping) return false;  // the names of its files are changing
  if (!segment.files) segment.files = std::make_unique<SegmentFiles>();
  std::vector<SegmentOpen::Wanted> wanted;
  const auto want_index = [&](const auto& tail, const FileSlot& slot, std::string_view suffix) {
    if (tail.worth_writing() && !log_.works.flushing && !slot.open_file())
      wanted.push_back({suffix, io::OpenMode::kCreate});
  };
  want_index(segment.growing->offsets, segment.files->offsets, kOffsetIndexSuffix);
  want_index(segment.growing->times, segment.files->times, kTimeIndexSuffix);
  want_index(segment.growing->txns, segment.files->txns, kTxnIndexSuffix);
  if (!segment.files->log.open_file()) wanted.push_back({kLogSuffix, io::OpenMode::kReadWrite});
  if (wanted.empty()) return false;
  pending_open_ = std::make_shared<SegmentOpen>();
  pending_open_->files_ = &log_.files.disk();
  pending_open_->stem_ = segment.path(log_.files.directory(), "");
  pending_open_->wanted_ = std::move(wanted);
  ++log_.works.count;
  return true;
}

Status LogAppender::complete_open(WallMs now_ms) {
  const std::shared_ptr<SegmentOpen> work = std::exchange(pending_open_, nullptr);
  --log_.works.count;
  TRY(log_.files.usable());
  for (SegmentOpen::Wanted& wanted : work->wanted_) {
    auto& file = wanted.file;
    if (!file && wanted.suffix != kLogSuffix) continue;  // the next flush writes the index
    if (!file && !work->rolls_ && file.error().kind == io::IoError::Kind::kNotFound) {  // as in write()
      log_.damage.suspect(log_.segments.active().base);
      log_.durable.names_pending = true;
      ++log_.durable.segment_names;
      file = log_.files.disk().open(work->stem_ + std::string(kLogSuffix), io::OpenMode::kCreate);
    }
    if (!file)
      return log_.files.storage_error(work->rolls_ ? "create a segment" : "open the segment", file.error(),
                                      !may_heal(file.error()));
    if (work->rolls_) {
      add_active_segment(log_, log_.segments.end(), std::move(*file), now_ms);
      continue;
    }
    SegmentFiles& files = *log_.segments.active().files;
    FileSlot& slot = wanted.suffix == kLogSuffix           ? files.log
                     : wanted.suffix == kOffsetIndexSuffix ? files.offsets
                     : wanted.suffix == kTimeIndexSuffix   ? files.times
                                                           : files.txns;
    if (slot.open_file())
      file->reset();
    else
      slot.put(std::move(*file), log_.files.cache());
  }
  return {};
}

}  // namespace moldau
