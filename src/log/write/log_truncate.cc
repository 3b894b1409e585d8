// Log: cutting the end off. Blocking, with the log detached.
//
// Order, so that a crash leaves a prefix and nothing that was cut comes back: the manifest unlists them; segments go from the last to the first, each
// durably before the next; then the tail of the segment that stays is cut and synced; then snapshots and epochs.
// A shortage of descriptors or disk space may interrupt it anywhere: every step can be repeated.
#include <algorithm>

#include "base/assert.h"
#include "log/parts/log_examiner.h"
#include "log/removed/removed_batches.h"
#include "log/segment/segment.h"
#include "log/segment/segment_scan.h"
#include "log/state/checkpoint_files.h"
#include "log/write/log_appender.h"
#include "log/write/log_syncer.h"
#include "log/write/log_truncator.h"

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

// The batch before it must agree, because a flipped bit can give an earlier batch that base offset.
bool begins_at(SegmentSearch& search, const Located& batch, Offset offset, Offset segment_base) {
  if (batch.base_offset != offset) return false;
  if (offset == segment_base) return true;
  const auto before = search.locate(offset - 1);
  return before && *before && (*before)->position + (*before)->size == batch.position;
}

// It subtracts the batches that go. Summing those that stay would take an unnoticed flip among them for right.
std::optional<HeaderSum> sum_before(const SegmentView& view, int64_t cut) {
  if (cut == 0) return HeaderSum();
  if (!view.header_sum || !view.log) return std::nullopt;
  HeaderSum removed;
  const auto end = scan_segment(*view.log, cut, view.size, {.base = view.base, .check_sums = false},
                                [&](const ScannedBatch& batch) { removed.add(batch.frame); });
  return end && end->problem.empty() ? std::optional(*view.header_sum - removed) : std::nullopt;
}

}  // namespace

Status LogTruncator::write_epochs() {
  if (!log_.epochs.unwritten()) return {};
  const auto written = log_.files.disk().replace(log_.files.path(kLeaderEpochFile),
                                                 as_bytes(format_leader_epochs(log_.epochs->entries())));
  // The next flush writes them. Until then recovery takes the epochs of the active segment from its batches.
  if (!written && may_heal(written.error())) return {};
  if (!written) return log_.files.storage_error("write the leader epochs", written.error(), true);
  log_.epochs.mark_written(log_.epochs.version());
  return {};
}

std::unexpected<Error> LogTruncator::truncation_failed(const io::IoError& error) {
  return log_.files.storage_error("truncate", error, !may_heal(error));
}

Status LogTruncator::truncate_to(Offset to, WallMs now_ms, TruncatedBatches batches) {
  const bool resumed = log_.files.truncation_unfinished();
  if (!resumed) TRY(log_.files.usable());
  ASSERT(log_.is_detached_and_idle(), "truncate_to() needs the log detached and idle");
  ASSERT(to.value >= 0, "a log is truncated to a negative offset");
  if (!resumed && to >= log_.segments.end()) {
    // A leader that appended nothing may have left an epoch that begins at log end.
    log_.epochs.truncate_from_end(log_.segments.end());
    return write_epochs();
  }
  log_.files.witness().note({.end = std::min(to, log_.segments.end())});
  if (log_.segments.empty() || to < log_.segments.front().base)
    return truncate_fully_and_start_at(to, now_ms, std::nullopt, batches);

  ++log_.works.generation, log_.segments.next_layout();
  log_.recent.clear();
  RemovedBatches removed(log_.files.disk(), log_.files.logger(), log_.files.directory(), now_ms,
                         RemovedBy::kTruncation);
  RemovedBatches* const kept = batches == TruncatedBatches::kKeep ? &removed : nullptr;
  if (truncation_ < Truncation::kEndChosen) {
    enter(Truncation::kBegun);
    TRY(LogSyncer(log_).leave_journal());
    const size_t last = log_.segments.floor(to);
    const Offset last_end = log_.segments.end_of(last);
    if (last + 1 < log_.segments.count()) TRY(unlist_after(last));
    if (const auto dropped = log_.segments.remove_from(last + 1, kept); !dropped)
      return truncation_failed(dropped.error());
    log_.segments.set_end(last_end);  // a check of the segment rejects the offsets beyond it
  }
  if (truncation_ < Truncation::kSegmentCut) TRY(cut_segment(to, now_ms, kept));
  TRY(shorten_indexes(log_.segments.active()));
  TRY(restore_active(now_ms));
  log_.segments.limit_offsets_to_end();
  DurableEnds& durable = log_.durable;
  durable.journal.end = std::min(durable.journal.end, log_.segments.end());
  durable.synced_end = durable.recovery_point =
      std::min(durable.recovery_point, log_.segments.active().base);  // its index files changed
  durable.gap_before = std::min(durable.gap_before, log_.segments.active().base);
  durable.may_end_in_gap = true;
  log_.epochs.truncate_from_end(log_.segments.end());
  auto done = log_.producers.remove_snapshots_above(log_.segments.end());
  if (done && resumed) done = log_.files.disk().sync_dir(log_.files.directory());  // that may be what failed
  if (done) done = reload_producers(log_, log_.segments.end(), now_ms);
  // The next segment's name preserves the log end offset. The range is stored first, or it would pass for a gap.
  const bool ends_in_damage =
      log_.segments.end() > log_.segments.active().base && log_.damage.contains(log_.segments.end() - 1);
  if (done && ends_in_damage) done = log_.manifest_update().write({}, ManifestWrite::kRequired);
  if (!done) return truncation_failed(done.error());
  if (ends_in_damage) TRY(begin_segment(log_, log_.segments.end(), now_ms));
  enter(Truncation::kNone);
  log_.check_invariants();
  return write_epochs();
}

Status LogTruncator::unlist_after(size_t index) {
  const auto unlisted = log_.manifest_update().write([&](LogManifest& manifest) {
    manifest.truncate(log_.segments[index].base, log_.segments[index].size, log_.segments.end_of(index));
  });
  return unlisted ? Status() : truncation_failed(unlisted.error());
}

// The new end is chosen once, because a failed attempt to keep the batches may have shortened the file.
Status LogTruncator::cut_segment(Offset to, WallMs now_ms, RemovedBatches* kept) {
  const size_t index = log_.segments.count() - 1;
  Segment& segment = log_.segments.active();
  if (truncation_ == Truncation::kBegun) {
    segment.revision = log_.segments.layout();
    SegmentView view = LogExaminer::view(log_, index);
    SegmentSearch search(&log_.files.disk(), view, SegmentSearch::Waiting::kAllowed);
    std::vector<AbortedTransaction> none;
    auto at = search.locate(to);
    // Damage must neither move the cut nor get into the shortened transaction index unnoticed.
    if (!at || !*at || !begins_at(search, **at, to, segment.base) ||
        !search.collect_aborted(to, Offset(0), none)) {
      if (const auto checked = LogExaminer(log_).check(index); !checked)
        return truncation_failed(checked.error());
      view.damaged = log_.damage.in_segment(segment.base);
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
    segment.header_sum = log_.damage.in_segment(segment.base).empty() ? sum_before(view, cut) : std::nullopt;
    log_.segments.set_end(end);
    log_.damage.set_ranges(segment.base, ranges);
    log_.segments.resize(segment, cut);
    enter(Truncation::kEndChosen);
  }

  TRY(unlist_after(index));
  const bool renames = kept && segment.size == 0;
  if (kept) {
    const auto moved =
        renames ? kept->keep_segment(segment.base) : kept->keep_tail(segment.base, segment.size);
    if (!moved) return truncation_failed(moved.error());
  }
  auto file = log_.files.disk().open(segment.path(log_.files.directory(), kLogSuffix), io::OpenMode::kCreate);
  if (!file) return truncation_failed(file.error());
  if (const auto done = (*file)->truncate(segment.size); !done)
    return log_.files.storage_error("truncate", done.error(), true);
  if (const auto done = (*file)->sync(); !done)
    return log_.files.storage_error("truncate", done.error(), true);
  if (const auto named = renames ? log_.files.disk().sync_dir(log_.files.directory()) : io::IoStatus();
      !named)
    return truncation_failed(named.error());
  log_.durable.names_pending = true;
  segment.hot_from = segment.size;
  // The sync has covered all but what still has to be written again (S4).
  if (segment.unsynced_from >= segment.watched_from()) {
    segment.unsynced_from = segment.size;
    segment.files.reset();
  }
  segment.touched_ms = now_ms;
  enter(Truncation::kSegmentCut);
  return {};
}

// A closed segment grows again: what its index files hold counts as written. Memory changes only if all succeeds.
Status LogTruncator::shorten_indexes(Segment& segment) {
  const bool grew = segment.growing != nullptr;
  GrowingIndexes growing = grew ? *segment.growing : GrowingIndexes();
  const auto below_end = [&](int32_t relative) {
    return relative >= 0 && segment.base + relative < log_.segments.end();
  };
  const auto path = [&](std::string_view suffix) { return segment.path(log_.files.directory(), suffix); };
  auto done = shorten(log_.files.disk(), path(kOffsetIndexSuffix), growing.offsets,
                      grew ? growing.offsets.written() : segment.offset_entries, [&](const OffsetEntry& e) {
                        return below_end(e.relative_offset) && e.position < segment.size;
                      });
  if (done)
    done = shorten(log_.files.disk(), path(kTimeIndexSuffix), growing.times,
                   grew ? growing.times.written() : segment.time_entries,
                   [&](const TimeEntry& e) { return below_end(e.relative_offset); });
  AbortedBounds aborted;
  if (done && (segment.txn_entries != 0 || growing.txns.count() > 0))
    done = shorten(log_.files.disk(), path(kTxnIndexSuffix), growing.txns,
                   grew ? growing.txns.written() : segment.txn_entries, [&](const TxnEntry& e) {
                     if (e.txn.last_offset < log_.segments.end()) aborted.add(e.txn);
                     return e.txn.last_offset < log_.segments.end();
                   });
  if (!done) return truncation_failed(done.error());
  segment.growing = std::make_unique<GrowingIndexes>(std::move(growing));
  segment.aborted = aborted;
  return {};
}

Status LogTruncator::restore_active(WallMs now_ms) {
  Segment& segment = log_.segments.active();
  GrowingIndexes& growing = *segment.growing;
  SegmentView view = log_.segments.view_of(log_.segments.count() - 1);
  view.stem = segment.path(log_.files.directory(), "");
  SegmentSearch search(&log_.files.disk(), view, SegmentSearch::Waiting::kAllowed);
  // Bytes that were damaged after a clean stop only cost what is restored from them: readers are told when they come there.
  const auto failed = [&](const Miss& miss) -> Status {
    if (!miss.corrupt) {
      const io::IoError error = miss.error.value_or(io::IoError{});
      return log_.files.storage_error("read the active segment", error, !may_heal(error));
    }
    log_.damage.suspect(segment.base);
    log_.damage.set_bad_indexes(segment.base, true);  // its largest timestamp is unknown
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

Status LogTruncator::truncate_fully_and_start_at(Offset start, WallMs now_ms, std::optional<Offset> log_start,
                                                 TruncatedBatches batches) {
  return restart({start, log_start.value_or(start), {}}, now_ms, batches);
}

Status LogTruncator::restart(RestartState state, WallMs now_ms, TruncatedBatches batches) {
  if (!log_.files.truncation_unfinished()) TRY(log_.files.usable());
  ASSERT(log_.is_detached_and_idle(), "a restart needs the log detached and idle");
  ASSERT(state.log_start <= state.start, "L1");
  state.epochs.truncate_from_start(state.log_start);
  state.epochs.truncate_from_end(state.start);
  log_.files.witness().note({.end = std::min(state.start, log_.segments.end())});
  ++log_.works.generation, log_.segments.next_layout();
  log_.recent.clear();
  enter(Truncation::kBegun);
  TRY(LogSyncer(log_).leave_journal());
  io::IoStatus done = remove_everything(state, now_ms, batches);
  if (done) done = create_first_files(log_, state);
  if (!done) return truncation_failed(done.error());

  SegmentSet& segments = log_.segments;
  log_.damage.forget(Offset(0), kBeyondAnyOffset);
  const auto restored = log_.producers.restore(state.start, now_ms);
  if (!restored) return truncation_failed(restored.error());
  segments.add_empty(state.start, log_.options, now_ms);
  segments.set_end(state.start);
  segments.set_local_start(state.start);
  segments.set_log_start(state.log_start);
  segments.limit_offsets_to_end();
  log_.durable.synced_end = log_.durable.recovery_point = log_.durable.journal.end = state.start;
  log_.durable.gap_before = Offset(0);
  log_.epochs.replace(std::move(state.epochs));
  if (!log_.options.may_be_remote() && !log_.epochs->empty())
    log_.raise_log_start(state.start);  // tiering is off by now
  enter(Truncation::kNone);
  log_.check_invariants();
  return write_epochs();
}

io::IoStatus LogTruncator::remove_everything(const RestartState& state, WallMs now_ms,
                                             TruncatedBatches batches) {
  SegmentSet& segments = log_.segments;
  const auto epochs = state.epochs.entries();
  LogDamage remaining = LogDamage::from_rows(log_.damage.rows());  // what is known of the log as a whole
  remaining.forget(Offset(0), kBeyondAnyOffset);
  TRY(log_.manifest->apply([&](LogManifest& manifest) {
    manifest.begin_restart({state.log_start,
                            state.start,
                            std::min(segments.cleaned_to(), std::optional(state.start)),
                            {epochs.begin(), epochs.end()},
                            remaining.rows()},
                           state.producer_snapshot);
  }));
  // What retention has dropped must not come back in front of the new segment, or behind it.
  TRY(remove_dropped_());
  if (batches == TruncatedBatches::kKeep &&
      segments.log_start() < segments.end()) {  // but no segment of deleted records
    RemovedBatches kept(log_.files.disk(), log_.files.logger(), log_.files.directory(), now_ms,
                        RemovedBy::kTruncation);
    TRY(segments.remove_from(segments.floor(segments.log_start()), &kept));
  }
  // With the segments gone, a repeated truncate_to() comes here too.
  return segments.remove_from(0);
}

// The segment comes last, so that a release without manifests never finds it without its state.
io::IoStatus create_first_files(LogParts& log, const RestartState& state) {
  TRY(log.producers.remove_snapshots_above(Offset(-1)));
  if (!state.producer_snapshot.empty())
    TRY(log.producers.write_snapshot(state.start, state.producer_snapshot));
  if (!state.epochs.empty())
    TRY(log.files.disk().replace(log.files.path(kLeaderEpochFile),
                                 as_bytes(format_leader_epochs(state.epochs.entries()))));
  TRY(log.files.disk().open(log.files.path(state.start, kLogSuffix), io::OpenMode::kTruncate));
  TRY(log.files.sync_names());
  return log.manifest->apply([](LogManifest& manifest) { manifest.restart.reset(); });
}

}  // namespace moldau
