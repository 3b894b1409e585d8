// Log: cutting the end off. Blocking, with the log detached.
//
// Order, so that a crash leaves a prefix and nothing that was cut comes back: segments go from the last to the first, each
// durably before the next; then the tail of the segment that stays is cut and synced; then snapshots and epochs.
// A shortage of descriptors or disk space may interrupt it anywhere: every step can be repeated.
#include <algorithm>

#include "base/assert.h"
#include "log/log.h"
#include "log/log_examiner.h"
#include "log/removed/removed_batches.h"
#include "log/segment.h"
#include "log/state/checkpoint_files.h"
#include "log/state/producer_snapshot.h"
#include "log/state/truncation_mark.h"

namespace moldau {
namespace {

template <class Entry>
io::IoResult<std::vector<Entry>> all_entries(const io::File& file, int32_t count) {
  std::vector<uint8_t> bytes(static_cast<size_t>(count) * Entry::kSize);
  auto read = file.read_at(0, bytes);
  if (!read) return std::unexpected(std::move(read).error());
  std::vector<Entry> entries(*read / Entry::kSize);
  for (size_t i = 0; i < entries.size(); ++i) entries[i] = Entry::load(bytes.data() + i * Entry::kSize);
  return entries;
}

// Shortens an index to the entries for which `keep` holds, and makes it one that grows. Entries that are only in memory
// stay there.
template <class Entry, class Keep>
io::IoStatus shorten(io::FileSystem& files, const std::string& path, IndexTail<Entry>& tail, int32_t known,
                     const Keep& keep) {
  auto file = files.open(path, io::OpenMode::kReadWrite);
  std::vector<Entry> entries;
  if (file) {
    auto size = (*file)->size();
    if (!size) return std::unexpected(std::move(size).error());
    int64_t count = *size / static_cast<int64_t>(Entry::kSize);
    if (known != kUnknownEntries) count = std::min<int64_t>(count, known);
    auto read = all_entries<Entry>(**file, static_cast<int32_t>(count));
    if (!read) return std::unexpected(std::move(read).error());
    entries = std::move(*read);
  } else if (file.error().kind != io::IoError::Kind::kNotFound) {
    return std::unexpected(file.error());
  }
  const auto kept =
      static_cast<int32_t>(std::find_if_not(entries.begin(), entries.end(), keep) - entries.begin());
  IndexTail<Entry> shorter(kept);
  if (kept == static_cast<int32_t>(entries.size()))
    for (size_t i = static_cast<size_t>(tail.written() - tail.first());
         i < tail.entries().size() && keep(tail.entries()[i]); ++i)
      shorter.append(tail.entries()[i]);
  tail = std::move(shorter);
  return file ? (*file)->truncate(int64_t{kept} * static_cast<int64_t>(Entry::kSize)) : io::IoStatus{};
}

constexpr std::string_view kRestartPrefix = "restart-";
constexpr std::string_view kRestartProducersSuffix = ".producers";
constexpr std::string_view kRestartEpochsSuffix = ".epochs";  // written last and renamed last

std::string restart_file(const Log& log, Offset start, std::string_view suffix) {
  return log.directory() + "/" + std::string(kRestartPrefix) + offset_file_name(start, suffix);
}

}  // namespace

io::IoStatus Log::drop_segments_from(size_t first, RemovedBatches* kept) {
  while (segments_.size() > first) {
    const Segment& last = *segments_.back();
    if (kept) TRY(kept->keep_segment(last.base));
    for (const std::string_view suffix : kSegmentSuffixes) {
      const auto removed = files_.remove(last.path(directory_, suffix));
      if (!removed && removed.error().kind != io::IoError::Kind::kNotFound) return removed;
    }
    if (auto synced = files_.sync_dir(directory_); !synced) return synced;
    size_ -= last.size;
    damage_.forget(last.base, kBeyondAnyOffset);
    segments_.pop_back();
  }
  return {};
}

Status Log::write_epochs() {
  if (epochs_version_ == epochs_written_) return {};
  const auto written = files_.replace(directory_ + "/" + std::string(kLeaderEpochFile),
                                      as_bytes(format_leader_epochs(epochs_.entries())));
  // The next flush writes them. Until then recovery takes the epochs of the active segment from its batches.
  if (!written && may_heal(written.error())) return {};
  if (!written) return storage_error("write the leader epochs", written.error(), true);
  epochs_written_ = epochs_version_;
  return {};
}

std::unexpected<Error> Log::truncation_failed(const io::IoError& error) {
  return storage_error("truncate", error, !may_heal(error));
}

Status Log::truncate_to(Offset to, WallMs now_ms, TruncatedBatches batches) {
  const bool resumed = truncation_unfinished();
  if (!resumed) TRY(usable());
  ASSERT(!cache_ && works_outstanding_ == 0, "truncate_to() needs the log detached and idle");
  ASSERT(to.value >= 0, "a log is truncated to a negative offset");
  if (!resumed && to >= log_end_) {
    // A leader that appended nothing may have left an epoch that begins at log end.
    if (epochs_.truncate_from_end(log_end_)) ++epochs_version_;
    return write_epochs();
  }
  witness_.note({.end = std::min(to, log_end_)});
  if (segments_.empty() || to < segments_.front()->base)
    return truncate_fully_and_start_at(to, now_ms, std::nullopt, batches);

  ++generation_, ++layout_;
  recent_.clear();
  RemovedBatches removed(files_, logger_, directory_, now_ms, RemovedBy::kTruncation);
  RemovedBatches* const kept = batches == TruncatedBatches::kKeep ? &removed : nullptr;
  if (truncation_ < Truncation::kEndChosen) {
    truncation_ = Truncation::kBegun;
    TRY(JournaledLog::leave(*this));
    if (const auto dropped = drop_segments_from(segment_floor(to) + 1, kept); !dropped)
      return truncation_failed(dropped.error());
  }
  if (truncation_ < Truncation::kSegmentCut) TRY(cut_segment(to, now_ms, kept));
  TRY(shorten_indexes(active()));
  TRY(restore_active(now_ms));
  log_start_ = std::min(log_start_, log_end_);
  damage_.set_log_start(log_start_);
  local_start_ = std::min(local_start_, log_end_);
  if (cleaned_to_) cleaned_to_ = std::min(*cleaned_to_, log_end_);
  synced_end_ = recovery_point_ = std::min(recovery_point_, active().base);  // its index files changed
  if (epochs_.truncate_from_end(log_end_)) ++epochs_version_;
  auto done = remove_snapshots_above(log_end_);
  if (done && resumed) done = files_.sync_dir(directory_);  // that may be what failed
  if (done) done = reload_producers(log_end_, now_ms);
  // The next segment's name preserves the log end offset. The range is stored first, or it would pass for a gap.
  const bool ends_in_damage = log_end_ > active().base && damage_.contains(log_end_ - 1);
  if (done && ends_in_damage)
    done = files_.replace(directory_ + "/" + std::string(kDamageFile), as_bytes(damage_.format()));
  if (!done) return truncation_failed(done.error());
  if (ends_in_damage) TRY(begin_segment(log_end_, now_ms));
  truncation_ = Truncation::kNone;
  return write_epochs();
}

// The new end is chosen once, because a failed attempt to keep the batches may have shortened the file.
Status Log::cut_segment(Offset to, WallMs now_ms, RemovedBatches* kept) {
  const size_t index = segments_.size() - 1;
  Segment& segment = active();
  if (truncation_ == Truncation::kBegun) {
    segment.revision = layout_;
    SegmentView view = LogExaminer::view(*this, index);
    SegmentSearch search(&files_, view, SegmentSearch::Waiting::kAllowed);
    std::vector<AbortedTransaction> none;
    auto at = search.locate(to);
    // Damage must neither move the cut nor get into the shortened transaction index unnoticed.
    if (!at || !*at || (*at)->base_offset != to || !search.collect_aborted(to, Offset(0), none)) {
      if (const auto checked = LogExaminer(*this).check(index); !checked)
        return truncation_failed(checked.error());
      view.damaged = damage_.in_segment(segment.base);
      at = search.locate(to);
      if (!at && at.error().corrupt && at.error().error->kind == io::IoError::Kind::kNotFound)
        at = std::nullopt;
    }
    if (!at) return truncation_failed(at.error().error.value_or(io::IoError{}));
    int64_t cut = *at ? (*at)->position : segment.size;
    const Offset end = *at ? std::min(to, (*at)->base_offset) : to;
    // Damaged offsets below the cut stay in the log. They may be committed, and a leader without them would truncate their copies.
    std::vector<DamagedRange>& ranges = view.damaged;
    for (; !ranges.empty() && ranges.back().first >= end; ranges.pop_back())
      cut = std::min(cut, ranges.back().begin_byte);
    if (!ranges.empty() && ranges.back().end > end) {
      ranges.back().end = end;
      cut = ranges.back().end_byte = ranges.back().begin_byte;
    }
    log_end_ = end;
    damage_.set_ranges(segment.base, ranges);
    size_ -= segment.size - cut;
    segment.size = cut;
    truncation_ = Truncation::kEndChosen;
  }

  const std::string mark = directory_ + "/" + truncation_mark(log_end_);
  const auto marked = [&]() -> io::IoStatus {
    TRY(files_.open(mark, io::OpenMode::kCreate));
    return files_.sync_dir(directory_);
  }();
  if (!marked && marked.error().kind != io::IoError::Kind::kNoSpace) return truncation_failed(marked.error());
  const bool renames = kept && segment.size == 0;
  if (kept) {
    const auto moved =
        renames ? kept->keep_segment(segment.base) : kept->keep_tail(segment.base, segment.size);
    if (!moved) return truncation_failed(moved.error());
  }
  auto file = files_.open(segment.path(directory_, kLogSuffix), io::OpenMode::kCreate);
  if (!file) return truncation_failed(file.error());
  if (const auto done = (*file)->truncate(segment.size); !done)
    return storage_error("truncate", done.error(), true);
  if (const auto done = (*file)->sync(); !done) return storage_error("truncate", done.error(), true);
  if (const auto named = renames ? files_.sync_dir(directory_) : io::IoStatus(); !named)
    return truncation_failed(named.error());
  (void)files_.remove(mark);
  names_pending_ = true;
  segment.hot_from = segment.size;
  // The sync has covered all but what still has to be written again (S4).
  if (segment.unsynced_from >= segment.watched_from()) {
    segment.unsynced_from = segment.size;
    segment.files.reset();
  }
  segment.touched_ms = now_ms;
  truncation_ = Truncation::kSegmentCut;
  return {};
}

// A closed segment grows again: what its index files hold counts as written. Memory changes only if all succeeds.
Status Log::shorten_indexes(Segment& segment) {
  const bool grew = segment.growing != nullptr;
  GrowingIndexes growing = grew ? *segment.growing : GrowingIndexes();
  const auto below_end = [&](int32_t relative) {
    return relative >= 0 && segment.base + relative < log_end_;
  };
  const auto path = [&](std::string_view suffix) { return segment.path(directory_, suffix); };
  auto done = shorten(files_, path(kOffsetIndexSuffix), growing.offsets,
                      grew ? growing.offsets.written() : segment.offset_entries, [&](const OffsetEntry& e) {
                        return below_end(e.relative_offset) && e.position < segment.size;
                      });
  if (done)
    done = shorten(files_, path(kTimeIndexSuffix), growing.times,
                   grew ? growing.times.written() : segment.time_entries,
                   [&](const TimeEntry& e) { return below_end(e.relative_offset); });
  AbortedBounds aborted;
  if (done && (segment.txn_entries != 0 || growing.txns.count() > 0))
    done = shorten(files_, path(kTxnIndexSuffix), growing.txns,
                   grew ? growing.txns.written() : segment.txn_entries, [&](const TxnEntry& e) {
                     if (e.txn.last_offset < log_end_) aborted.add(e.txn);
                     return e.txn.last_offset < log_end_;
                   });
  if (!done) return truncation_failed(done.error());
  segment.growing = std::make_unique<GrowingIndexes>(std::move(growing));
  segment.aborted = aborted;
  return {};
}

// What the active segment has in memory beside its indexes, from its batches.
Status Log::restore_active(WallMs now_ms) {
  Segment& segment = active();
  GrowingIndexes& growing = *segment.growing;
  SegmentView view = view_of(segments_.size() - 1);
  view.stem = segment.path(directory_, "");
  SegmentSearch search(&files_, view, SegmentSearch::Waiting::kAllowed);
  // Bytes that were damaged after a clean stop only cost what is restored from them: readers are told when they come there.
  const auto failed = [&](const Miss& miss) -> Status {
    if (!miss.corrupt) {
      const io::IoError error = miss.error.value_or(io::IoError{});
      return storage_error("read the active segment", error, !may_heal(error));
    }
    damage_.suspect(segment.base);
    return {};
  };
  growing.bytes_since_entry = 0;
  growing.last_indexed_timestamp = -1;
  segment.max_timestamp = -1, segment.max_timestamp_offset = Offset(-1), segment.max_timestamp_known = true;
  segment.first_timestamp = -1, segment.first_timestamp_known = true;
  if (segment.size == 0) {
    segment.touched_ms = segment.created_ms = now_ms;
    return {};
  }
  const auto first = search.frame_at(0);
  if (!first) return failed(first.error());
  segment.first_timestamp = (*first)->max_timestamp;
  const auto last_entry = search.last_time_entry();
  if (!last_entry) return failed(last_entry.error());
  if (*last_entry) {
    growing.last_indexed_timestamp = (*last_entry)->timestamp;
    segment.max_timestamp = (*last_entry)->timestamp;
    segment.max_timestamp_offset = segment.base + (*last_entry)->relative_offset;
  }
  // The entry is of an earlier moment: a batch behind it may be newer.
  const auto from = search.position_for_timestamp(std::numeric_limits<WallMs>::max());
  if (!from) return failed(from.error());
  for (int64_t position = *from; position < segment.size;) {
    const auto frame = search.frame_at(position);
    if (!frame) return failed(frame.error());
    if ((*frame)->max_timestamp > segment.max_timestamp)
      segment.max_timestamp = (*frame)->max_timestamp, segment.max_timestamp_offset = (*frame)->last_offset;
    position += (*frame)->size;
  }
  return {};
}

Status Log::truncate_fully_and_start_at(Offset start, WallMs now_ms, std::optional<Offset> log_start,
                                        TruncatedBatches batches) {
  if (!truncation_unfinished()) TRY(usable());
  ASSERT(!cache_ && works_outstanding_ == 0, "truncate_fully_and_start_at() needs the log detached and idle");
  ++generation_, ++layout_;
  recent_.clear();
  truncation_ = Truncation::kBegun;
  TRY(JournaledLog::leave(*this));
  // What retention has dropped must not come back in front of the new segment, or behind it.
  for (; !dropped_.empty(); dropped_.pop_front()) {
    SegmentRemoval removal;
    removal.files_ = &files_, removal.directory_ = directory_;
    removal.segments_ = {dropped_.front().names}, removal.reasons_.resize(1);
    removal.rename();
    if (removal.failed()) return truncation_failed(removal.outcome_.error());
    removal.remove();
  }
  io::IoStatus done;
  if (batches == TruncatedBatches::kKeep && log_start_ < log_end_) {  // but no segment of deleted records
    RemovedBatches kept(files_, logger_, directory_, now_ms, RemovedBy::kTruncation);
    done = drop_segments_from(segment_floor(log_start_), &kept);
  }
  // With the segments gone, a repeated truncate_to() comes here too.
  if (done) done = drop_segments_from(0);
  if (done) done = remove_snapshots_above(Offset(-1));
  if (!done) return truncation_failed(done.error());
  auto fresh = std::make_unique<Segment>(start);
  if (const auto file = files_.open(fresh->path(directory_, kLogSuffix), io::OpenMode::kTruncate); !file)
    return truncation_failed(file.error());
  if (const auto synced = files_.sync_dir(directory_); !synced) return truncation_failed(synced.error());
  fresh->growing = std::make_unique<GrowingIndexes>();
  fresh->touched_ms = fresh->created_ms = now_ms;
  fresh->max_timestamp_known = fresh->first_timestamp_known = true;
  fresh->txn_entries = 0;
  fresh->revision = layout_;
  fresh->jitter_ms = draw_jitter();
  segments_.push_back(std::move(fresh));
  local_start_ = log_end_ = start;
  log_start_ = log_start.value_or(start);
  damage_.forget(Offset(0), kBeyondAnyOffset);
  damage_.set_log_start(log_start_);
  if (cleaned_to_) cleaned_to_ = std::min(*cleaned_to_, start);
  synced_end_ = recovery_point_ = start;
  epochs_.clear();
  ++epochs_version_;
  producers_.clear();
  truncation_ = Truncation::kNone;
  return write_epochs();
}

// ---- LogRestart

Status LogRestart::run(Log& log, State state, WallMs now_ms, TruncatedBatches batches) {
  ASSERT(state.log_start <= state.start, "L1");
  state.epochs.truncate_from_start(state.log_start);
  state.epochs.truncate_from_end(state.start);
  if (log.truncation_unfinished()) return install(log, state, now_ms, batches);
  TRY(log.usable());
  if (state.producer_snapshot.empty()) state.producer_snapshot = format_producer_snapshot(ProducerState());
  const std::string producers = restart_file(log, state.start, kRestartProducersSuffix);
  const std::string epochs = restart_file(log, state.start, kRestartEpochsSuffix);
  auto stored = log.files_.replace(producers, as_bytes(state.producer_snapshot));
  if (stored) stored = log.files_.replace(epochs, as_bytes(format_leader_epochs(state.epochs.entries())));
  if (stored) return install(log, state, now_ms, batches);
  (void)log.files_.remove(epochs);
  (void)log.files_.remove(producers);
  return log.truncation_failed(stored.error());
}

// Renaming needs no disk space, and shows after a crash which steps are left.
Status LogRestart::install(Log& log, const State& state, WallMs now_ms, TruncatedBatches batches) {
  io::FileSystem& files = log.files_;
  log.truncation_ = Log::Truncation::kBegun;
  log.witness_.note({.end = std::min(state.start, log.log_end_)});
  const auto has_old_log = files.exists(restart_file(log, state.start, kRestartProducersSuffix));
  if (!has_old_log) return log.truncation_failed(has_old_log.error());
  if (*has_old_log) TRY(log.truncate_fully_and_start_at(state.start, now_ms, state.log_start, batches));
  log.truncation_ = Log::Truncation::kBegun;
  log.log_start_ = state.log_start;
  log.damage_.set_log_start(state.log_start);
  log.epochs_ = state.epochs;
  log.snapshots_ = {state.start};
  log.segment_list_sum_ = 0;
  const auto rename = [&](std::string_view suffix, std::string_view name) -> io::IoStatus {
    auto renamed =
        files.rename(restart_file(log, state.start, suffix), log.directory_ + "/" + std::string(name));
    if (!renamed && renamed.error().kind != io::IoError::Kind::kNotFound) return renamed;
    return files.sync_dir(log.directory_);
  };
  auto done = files.remove_all(log.directory_ + "/" + std::string(kSegmentListFile));
  if (done) done = rename(kRestartProducersSuffix, offset_file_name(state.start, kSnapshotSuffix));
  if (done) done = rename(kRestartEpochsSuffix, kLeaderEpochFile);
  if (done) done = log.reload_producers(state.start, now_ms);
  if (!done) return log.truncation_failed(done.error());
  log.epochs_written_ = log.epochs_version_;
  log.truncation_ = Log::Truncation::kNone;
  log.update_options(log.options_);  // tiering may be off by now
  return {};
}

Status LogRestart::resume(Log& log, const std::set<std::string>& names, WallMs now_ms) {
  // The epochs come before the producers in this order.
  for (const std::string& name : names) {
    if (!name.starts_with(kRestartPrefix)) continue;
    const auto start = offset_of_file_name(std::string_view(name).substr(kRestartPrefix.size()));
    if (!start) continue;
    if (name.ends_with(kRestartEpochsSuffix)) TRY(resume_at(log, *start, now_ms));
    auto removed = log.files_.remove_all(log.directory_ + "/" + name);
    if (removed) removed = log.files_.sync_dir(log.directory_);
    if (!removed) return log.truncation_failed(removed.error());
  }
  return {};
}

// Kafka or an older release may have used the log since. Then it is kept, unless the restart still only skips ahead.
Status LogRestart::resume_at(Log& log, Offset start, WallMs now_ms) {
  const auto text = log.files_.read_whole(restart_file(log, start, kRestartEpochsSuffix));
  if (!text) return log.truncation_failed(text.error());
  const auto has_old_log = log.files_.exists(restart_file(log, start, kRestartProducersSuffix));
  if (!has_old_log) return log.truncation_failed(has_old_log.error());
  const auto entries = parse_leader_epochs(*text);
  if (!entries || log.log_end_ > start || (!*has_old_log && log.segments_.front()->base != start)) return {};
  State state{start, entries->empty() ? log.log_start_ : std::min(entries->front().start, start), {}};
  for (const EpochEntry& entry : *entries) state.epochs.assign(entry.epoch, entry.start);
  const auto own = log.epochs_.epoch_for_offset(log.log_end_ - 1);
  const auto remote = state.epochs.epoch_for_offset(std::max(log.log_end_ - 1, state.log_start));
  if (log.size_ > 0 && own > remote) return {};
  log.logger_.warn(
      "log", log.name() + ": completing the interrupted restart at offset " + std::to_string(start.value));
  return install(log, state, now_ms,
                 TruncatedBatches::kKeep);  // the files do not say what the caller had chosen
}

void LogRestart::prepend_epochs(Log& log, LeaderEpochs earlier) {
  for (const EpochEntry& entry : log.epochs_.entries()) earlier.assign(entry.epoch, entry.start);
  earlier.truncate_from_start(log.log_start_);
  log.epochs_ = std::move(earlier);
  ++log.epochs_version_;
}

}  // namespace moldau
