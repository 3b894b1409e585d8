// Log: appending, and beginning new segments.
#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "log/log.h"
#include "log/segment.h"
#include "log/state/batch_frame.h"
#include "log/state/producer_snapshot.h"

namespace moldau {
namespace {

bool whole_batch(Bytes bytes) {
  if (bytes.size() < kBatchHeaderSize) return false;
  const BatchHeader header(bytes.data());
  return header.magic() == kMagic2 &&
         header.batch_length() >= static_cast<int32_t>(kBatchHeaderSize - kBatchOverhead) &&
         header.size() <= bytes.size() && header.last_offset_delta() >= 0;
}

}  // namespace

struct Log::Appending {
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

Result<AppendResult> Log::append_as_leader(MutableBytes batches, const AppendOptions& how) {
  TRY(usable());
  Appending a{.bytes = batches,
              .producers = ProducerAppend(producers_, {how.origin, how.guard, how.transaction_version,
                                                       options_.transaction_partition_verification})};
  Offset next = log_end_;
  for (size_t at = 0; at < batches.size();) {
    if (!whole_batch(batches.subspan(at)))
      return fail(ErrorCode::kInvalidRecord, name() + ": the appended bytes are not valid record batches");
    stamp_batch(batches.data() + at, next, how.leader_epoch);
    if (!parse_batch_frame(batches.subspan(at)))
      return fail(ErrorCode::kInvalidRecord, name() + ": the batch's offsets exceed the largest offset");
    const BatchHeader batch(batches.data() + at);
    TRY_ASSIGN(const auto duplicate, a.add(batch));
    if (duplicate)
      return AppendResult{.first_offset = duplicate->first_offset,
                          .last_offset = duplicate->last_offset,
                          .log_start = log_start_,
                          .duplicate_timestamp = duplicate->timestamp,
                          .duplicate = true};
    next = batch.next_offset();
    at += batch.size();
  }
  return append(a, how);
}

Result<AppendResult> Log::append_as_follower(Bytes batches, const AppendOptions& how) {
  TRY(usable());
  Appending a{.bytes = batches,
              .producers = ProducerAppend(producers_, {.origin = AppendOrigin::kReplication})};
  Offset next = log_end_;
  for (size_t at = 0; at < batches.size();) {
    const auto batch = parse_batch_frame(batches.subspan(at));
    if (!batch || static_cast<size_t>(batch->size) > batches.size() - at)
      return fail(ErrorCode::kInvalidRecord, name() + ": the appended bytes are not valid record batches");
    if (how.leader_epoch.value >= 0 && batch->leader_epoch > how.leader_epoch) {
      // Of a leader that this replica doesn't follow yet: it will be fetched again when it does.
      a.bytes = batches.first(at);
      break;
    }
    if (batch->base_offset < next) {
      if (at == 0)
        return fail(ErrorCode::kOffsetOutOfRange, name() + ": offset " +
                                                      std::to_string(batch->base_offset.value) +
                                                      " is below log end " + std::to_string(next.value));
      return fail(ErrorCode::kInvalidRecord, name() + ": offset " + std::to_string(batch->base_offset.value) +
                                                 " comes after " + std::to_string(next.value - 1));
    }
    if (batch->magic == kMagic2) {
      TRY(a.add(BatchHeader(batches.data() + at)));
    } else {
      a.add_legacy(*batch, next);
    }
    next = batch->next_offset();
    at += static_cast<size_t>(batch->size);
  }
  return append(a, how);
}

Result<AppendResult> Log::append(Appending& a, const AppendOptions& how) {
  if (a.bytes.empty())
    return AppendResult{.first_offset = log_end_, .last_offset = log_end_ - 1, .log_start = log_start_};
  // A follower takes what its leader wrote under a larger segment.bytes: the bytes get a segment of their own.
  if (how.origin != AppendOrigin::kReplication &&
      static_cast<int64_t>(a.bytes.size()) > options_.segment_bytes)
    return fail(ErrorCode::kRecordListTooLarge,
                name() + ": " + std::to_string(a.bytes.size()) +
                    " bytes don't fit a segment of segment.bytes=" + std::to_string(options_.segment_bytes));
  const bool rolls = must_roll(a, how.now_ms);
  if (pending_open_ || (how.open_files == OpenFiles::kInPool && defer_open(a, rolls)))
    return AppendResult{.log_start = log_start_, .needs_open = true};
  if (rolls) {
    TRY(begin_segment(next_segment_base(a), how.now_ms));
    a.rolled = true;
  }
  if (a.last - active().base > std::numeric_limits<int32_t>::max())
    return fail(ErrorCode::kInvalidRecord, name() + ": offsets " + std::to_string(a.first.value) + " to " +
                                               std::to_string(a.last.value) + " don't fit one segment");
  TRY(write(a));
  note_appended(a, how);
  return AppendResult{.first_offset = a.first,
                      .last_offset = a.last,
                      .log_start = log_start_,
                      .bytes = static_cast<int64_t>(a.bytes.size()),
                      .rolled = a.rolled};
}

bool Log::must_roll(const Appending& a, WallMs now_ms) const {
  const Segment& segment = active();
  if (a.last - segment.base > std::numeric_limits<int32_t>::max()) return a.first > segment.base;
  if (segment.size == 0) return false;
  if (segment.size > options_.segment_bytes - static_cast<int64_t>(a.bytes.size())) return true;
  // New records must not keep a large segment on the disk whose records are all deleted.
  constexpr int64_t kLargeSegmentBytes = 1 << 20;
  if (log_start_ == log_end_ && segment.size >= kLargeSegmentBytes) return true;
  const int64_t waited = segment.first_timestamp >= 0 ? ms_between(segment.first_timestamp, a.max_timestamp)
                                                      : ms_between(segment.created_ms, now_ms);
  if (waited > ms_between(segment.jitter_ms, options_.roll_ms())) return true;
  const auto room = [&](size_t entry) {
    return static_cast<int64_t>(options_.segment_index_bytes) / static_cast<int64_t>(entry);
  };
  // The time index keeps one entry free for the segment's end. At least one entry each, so that no segment rolls at once.
  return segment.growing->offsets.count() >= std::max<int64_t>(1, room(OffsetEntry::kSize)) ||
         segment.growing->times.count() >= std::max<int64_t>(1, room(TimeEntry::kSize) - 1);
}

// A gap that a follower copies lies inside the new segment. Between two segments it would look like a lost tail.
Offset Log::next_segment_base(const Appending& a) const {
  const bool fits = a.last - log_end_ <= std::numeric_limits<int32_t>::max();
  return fits && !is_planted(PlantedBug::kRecoveryTruncatesAtGap) ? log_end_ : a.first;
}

Status Log::write(const Appending& a) {
  Segment& segment = active();
  if (!segment.files) segment.files = std::make_unique<SegmentFiles>();
  auto file = open_slot(segment.files->log, segment, kLogSuffix, io::OpenMode::kReadWrite);
  if (!file && file.error().kind == io::IoError::Kind::kNotFound) {  // its batches become a damaged range
    damage_.suspect(segment.base);
    names_pending_ = true;
    file = open_slot(segment.files->log, segment, kLogSuffix, io::OpenMode::kCreate);
  }
  if (!file) return storage_error("open the segment", file.error(), !may_heal(file.error()));
  const auto written = (*file)->write_at(segment.size, a.bytes);
  if (written) return {};
  // Nothing partial may stay: what comes next begins where this did.
  const auto undone = (*file)->truncate(segment.size);
  return storage_error("append", written.error(), !may_heal(written.error()) || !undone);
}

namespace {

void add_time_entry(GrowingIndexes& growing, const Segment& segment) {
  if (segment.max_timestamp <= growing.last_indexed_timestamp) return;
  growing.times.append(
      {segment.max_timestamp, static_cast<int32_t>(segment.max_timestamp_offset - segment.base)});
  growing.last_indexed_timestamp = segment.max_timestamp;
}

}  // namespace

void Log::note_appended(Appending& a, const AppendOptions& how) {
  const WallMs now_ms = how.now_ms;
  Segment& segment = active();
  GrowingIndexes& growing = *segment.growing;
  tail_.on_append(segment.size, a.bytes);
  for (size_t at = 0; at < a.bytes.size();) {
    const auto frame = parse_batch_frame(a.bytes.subspan(at));
    ASSERT(frame, "an append consists of batches");
    const BatchFrame& batch = *frame;
    const int64_t size = batch.size;
    if (segment.size == 0) segment.first_timestamp = batch.max_timestamp;
    if (batch.max_timestamp > segment.max_timestamp)
      segment.max_timestamp = batch.max_timestamp, segment.max_timestamp_offset = batch.last_offset;
    if (growing.bytes_since_entry > options_.index_interval_bytes) {
      growing.offsets.append(
          {static_cast<int32_t>(batch.last_offset - segment.base), static_cast<int32_t>(segment.size)});
      add_time_entry(growing, segment);
      growing.bytes_since_entry = 0;
    }
    growing.bytes_since_entry += size;
    assign_epoch(batch.leader_epoch, batch.base_offset);
    recent_.add(batch.base_offset, batch.next_offset(), segment.size, size);
    segment.size += size;
    at += static_cast<size_t>(size);
  }
  segment.touched_ms = now_ms;
  size_ += static_cast<int64_t>(a.bytes.size());
  log_end_ = a.last + 1;
  witness_.note(extent_of(*this));
  for (const AbortedTransaction& txn : a.producers.commit(now_ms)) {
    growing.txns.append({txn});
    segment.aborted.add(txn);
  }
  if (growing.offsets.worth_writing() || growing.times.worth_writing() || growing.txns.worth_writing())
    write_index_tails(segment, how.open_files);
}

// Best effort: what fails stays in memory and is written with the next flush.
void Log::write_index_tails(Segment& segment, OpenFiles open_files) {
  if (flushing_) return;  // the flush is writing them
  const auto write = [&](auto& tail, FileSlot& slot, std::string_view suffix) {
    if (!tail.worth_writing()) return;
    if (!slot.open_file() && open_files == OpenFiles::kInPool) return;  // the next append has it opened
    const auto file = open_slot(slot, segment, suffix, io::OpenMode::kCreate);
    if (!file) return;
    if (tail.written() == 0 && !(*file)->truncate(0)) return;  // a crash may have left a file behind
    names_pending_ = true;
    const std::string bytes = tail.unwritten();
    if ((*file)->write_at(tail.write_position(), as_bytes(bytes))) tail.mark_written(tail.count());
  };
  write(segment.growing->offsets, segment.files->offsets, kOffsetIndexSuffix);
  write(segment.growing->times, segment.files->times, kTimeIndexSuffix);
  write(segment.growing->txns, segment.files->txns, kTxnIndexSuffix);
  if (segment.growing->txns.written() > 0) segment.txn_entries = segment.growing->txns.written();
}

int64_t Log::draw_jitter() {
  if (options_.segment_jitter_ms <= 0 || options_.segment_ms <= 0) return 0;
  jitter_state_ = jitter_state_ * 6364136223846793005u + 1442695040888963407u;
  const int64_t most = std::min(options_.segment_jitter_ms, options_.segment_ms);
  return static_cast<int64_t>((jitter_state_ >> 33) % static_cast<uint64_t>(most));
}

Status Log::roll(WallMs now_ms) {
  TRY(usable());
  if (active().size == 0) return {};
  return begin_segment(log_end_, now_ms);
}

Status Log::begin_segment(Offset base, WallMs now_ms) {
  base = std::max(base, log_end_);
  ASSERT(base > active().base, "a segment begins where another one does");
  ASSERT(!pending_open_, "the pool may be creating this segment");
  auto file = files_.open(directory_ + "/" + offset_file_name(base, kLogSuffix), io::OpenMode::kTruncate);
  if (!file) return storage_error("create a segment", file.error(), !may_heal(file.error()));
  add_active_segment(base, std::move(*file), now_ms);
  return {};
}

void Log::add_active_segment(Offset base, std::shared_ptr<io::File> file, WallMs now_ms) {
  auto fresh = std::make_unique<Segment>(base);
  names_pending_ = true;

  add_time_entry(*active().growing,
                 active());  // the last entry of a closed segment tells its largest timestamp
  active().max_timestamp_known = true;
  take_snapshot(base);

  fresh->files = std::make_unique<SegmentFiles>();
  fresh->files->log.put(std::move(file), cache_);
  fresh->growing = std::make_unique<GrowingIndexes>();
  fresh->touched_ms = fresh->created_ms = now_ms;
  fresh->max_timestamp_known = fresh->first_timestamp_known = true;
  fresh->txn_entries = 0;
  fresh->revision = layout_;
  fresh->jitter_ms = draw_jitter();
  segments_.push_back(std::move(fresh));
  recent_.clear();
  tail_.forget();
}

// ---- opening files in the pool

void SegmentOpen::run() {
  for (Wanted& wanted : wanted_) wanted.file = files_->open(stem_ + std::string(wanted.suffix), wanted.mode);
}

void Log::defer_roll() {
  pending_open_ = std::make_shared<SegmentOpen>();
  pending_open_->files_ = &files_;
  pending_open_->stem_ = directory_ + "/" + offset_file_name(log_end_, "");
  pending_open_->rolls_ = true;
  pending_open_->wanted_.push_back({kLogSuffix, io::OpenMode::kTruncate});
  ++works_outstanding_;
}

// True if the append has to wait for a file.
bool Log::defer_open(const Appending& a, bool rolls) {
  // A segment that starts beyond the log end must not exist without its first batch.
  if (rolls && next_segment_base(a) != log_end_) return false;
  if (rolls) return defer_roll(), true;
  Segment& segment = active();
  if (segment.swapping) return false;  // the names of its files are changing
  if (!segment.files) segment.files = std::make_unique<SegmentFiles>();
  std::vector<SegmentOpen::Wanted> wanted;
  const auto want_index = [&](const auto& tail, const FileSlot& slot, std::string_view suffix) {
    if (tail.worth_writing() && !flushing_ && !slot.open_file())
      wanted.push_back({suffix, io::OpenMode::kCreate});
  };
  want_index(segment.growing->offsets, segment.files->offsets, kOffsetIndexSuffix);
  want_index(segment.growing->times, segment.files->times, kTimeIndexSuffix);
  want_index(segment.growing->txns, segment.files->txns, kTxnIndexSuffix);
  if (!segment.files->log.open_file()) wanted.push_back({kLogSuffix, io::OpenMode::kReadWrite});
  if (wanted.empty()) return false;
  pending_open_ = std::make_shared<SegmentOpen>();
  pending_open_->files_ = &files_;
  pending_open_->stem_ = segment.path(directory_, "");
  pending_open_->wanted_ = std::move(wanted);
  ++works_outstanding_;
  return true;
}

Status Log::complete_open(WallMs now_ms) {
  const std::shared_ptr<SegmentOpen> work = std::exchange(pending_open_, nullptr);
  --works_outstanding_;
  TRY(usable());
  for (SegmentOpen::Wanted& wanted : work->wanted_) {
    auto& file = wanted.file;
    if (!file && wanted.suffix != kLogSuffix) continue;  // the next flush writes the index
    if (!file && !work->rolls_ && file.error().kind == io::IoError::Kind::kNotFound) {  // as in write()
      damage_.suspect(active().base);
      names_pending_ = true;
      file = files_.open(work->stem_ + std::string(kLogSuffix), io::OpenMode::kCreate);
    }
    if (!file)
      return storage_error(work->rolls_ ? "create a segment" : "open the segment", file.error(),
                           !may_heal(file.error()));
    if (work->rolls_) {
      add_active_segment(log_end_, std::move(*file), now_ms);
      continue;
    }
    SegmentFiles& files = *active().files;
    FileSlot& slot = wanted.suffix == kLogSuffix           ? files.log
                     : wanted.suffix == kOffsetIndexSuffix ? files.offsets
                     : wanted.suffix == kTimeIndexSuffix   ? files.times
                                                           : files.txns;
    if (slot.open_file())
      file->reset();
    else
      slot.put(std::move(*file), cache_);
  }
  return {};
}

void Log::take_snapshot(Offset at) {
  if (!snapshots_.empty() && snapshots_.back() >= at) return;
  pending_snapshots_.push_back({at, format_producer_snapshot(producers_)});
  snapshots_.push_back(at);
}

}  // namespace moldau
