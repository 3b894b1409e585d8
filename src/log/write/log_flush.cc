// Log: making records durable, off the lane.
#include <algorithm>

#include "base/assert.h"
#include "log/segment/segment.h"
#include "log/state/checkpoint_files.h"
#include "log/write/log_flusher.h"

namespace moldau {

io::IoStatus FlushWork::sync_records(io::SyncGroup& syncs) {
  for (SegmentSync& segment : records_) {
    io::IoStatus synced = segment.run(syncs);
    sync_failed_ = segment.has_failed_sync();
    TRY(std::move(synced));
  }
  return {};
}

io::IoStatus FlushWork::write_and_sync(Part& part, io::SyncGroup& syncs) {
  const bool writes = part.whole || !part.bytes.empty();
  const auto mode = part.whole ? io::OpenMode::kTruncate
                    : writes   ? io::OpenMode::kCreate
                               : io::OpenMode::kReadWrite;
  auto file = files_->open(part.path, mode);
  if (!file && !writes && file.error().kind == io::IoError::Kind::kNotFound) return {};
  if (!file) return std::unexpected(std::move(file).error());
  if (!part.bytes.empty()) TRY((*file)->write_at(part.position, as_bytes(part.bytes)));
  auto synced = syncs.add(**file);
  sync_failed_ = !synced;
  return synced;
}

// SyncBeforeUnmark: the records are synced by now.
io::IoStatus FlushWork::change_mark() {
  if (!old_mark_) return {};
  const auto path = [&](const JournalMark& mark) { return directory_ + "/" + journal_mark_name(mark); };
  io::IoStatus changed =
      new_mark_ ? files_->rename(path(old_mark_), path(new_mark_)) : files_->remove_all(path(old_mark_));
  if (!changed && changed.error().kind != io::IoError::Kind::kNotFound) return changed;
  if (!changed) new_mark_ = {};
  has_changed_mark_ = true;
  return {};
}

io::IoStatus FlushWork::write_indexes(io::SyncGroup& syncs) {
  TRY(change_mark());
  for (Part& part : parts_) TRY(write_and_sync(part, syncs));
  return {};
}

// The manifest comes before the snapshots, which its damage may mark as stale.
io::IoStatus FlushWork::write_small_files(io::SyncGroup& syncs) {
  TRY(manifest_.write(
      [&](LogManifest& manifest) {
        manifest.add_synced(listed_, listed_end_);
        manifest.add_header_sums(summed_);
      },
      manifest_write_, &syncs));
  TRY(io::IoStatus(indexes_written_));
  for (const SmallFile& file : small_files_) TRY(syncs.begin_replace(file.path, as_bytes(file.content)));
  return {};
}

io::IoStatus FlushWork::sync_directory(io::SyncGroup& syncs) {
  NamesSync names = sync_names_of(directory_, syncs);
  sync_failed_ = names.has_failed_sync;
  return std::move(names.outcome);
}

io::IoStatus FlushWork::take_step(Step step, io::SyncGroup& syncs) {
  switch (step) {
    case Step::kRecords: return sync_records(syncs);
    case Step::kIndexes:
      indexes_written_ = write_indexes(syncs);
      if (!indexes_written_ && (sync_failed_ || !may_heal(indexes_written_.error()))) return indexes_written_;
      return sync_directory_ ? sync_directory(syncs) : io::IoStatus();
    case Step::kManifest: records_durable_ = true; return write_small_files(syncs);
    case Step::kNames:
      TRY(manifest_.file->move_mark(syncs));
      for (const SmallFile& file : small_files_) TRY(syncs.end_replace(file.path));
      for (const std::string& mark : replayed_marks_) TRY(files_->remove_all(directory_ + "/" + mark));
      if (!replayed_marks_.empty()) return sync_directory(syncs);
  }
  return {};
}

void FlushWork::run_step(size_t step, io::SyncGroup& syncs) {
  if (outcome_) outcome_ = take_step(static_cast<Step>(step), syncs);
}

void FlushWork::on_sync_failed(const io::IoError& error) {
  sync_failed_ = true;
  outcome_ = std::unexpected(error);
}

size_t FlushWork::syncs() const {
  // Records need the manifest to be synced, and a small file needs its directory.
  return (2 * records_.size()) + parts_.size() + (2 * small_files_.size()) + (sync_directory_ ? 1 : 0);
}

void LogFlusher::add_segment(FlushWork& work, size_t index) const {
  const Segment& segment = log_.segments[index];
  work.records_.emplace_back(log_, index);
  const auto part = [&](std::string_view suffix) -> FlushWork::Part& {
    return work.parts_.emplace_back(segment.path(log_.files.directory(), suffix));
  };
  if (!segment.growing) {
    part(kOffsetIndexSuffix);
    part(kTimeIndexSuffix);
    if (segment.txn_entries != 0) part(kTxnIndexSuffix);
    return;
  }
  const auto index_part = [&](const auto& tail, std::string_view suffix) {
    if (tail.all_synced()) return;  // a commit of few records mostly has no entry: one sync, not three
    FlushWork::Part& p = part(suffix);
    p.position = tail.write_position();
    p.bytes = tail.unwritten();
    p.whole = tail.written() == 0;
    if (p.whole) work.sync_directory_ = true;  // the file may be new
  };
  index_part(segment.growing->offsets, kOffsetIndexSuffix);
  index_part(segment.growing->times, kTimeIndexSuffix);
  if (segment.growing->txns.count() > 0 || segment.txn_entries != 0)
    index_part(segment.growing->txns, kTxnIndexSuffix);
  work.written_.push_back({segment.base, segment.growing->offsets.count(), segment.growing->times.count(),
                           segment.growing->txns.count()});
}

// Lists the segments that the work syncs, and the name of the next one.
void LogFlusher::plan_manifest(FlushWork& work, size_t first) const {
  const SegmentSet& segments = log_.segments;
  const size_t next = first + work.records_.size();
  for (size_t i = first; i < next; ++i) work.listed_.push_back(segments.listed(i));
  if (next < segments.count()) work.listed_.push_back({segments[next].base, 0, 0});
  if (std::exchange(log_.durable.has_new_sums, false))
    for (size_t i = 0; i < first; ++i) work.summed_.push_back(segments.listed(i));
  work.listed_end_ = next < segments.count() ? segments[next].base : segments.end();
  work.manifest_ = log_.manifest_update();
  work.damage_version_ = log_.damage.version();
  if (work.damage_version_ != log_.durable.damage_version) work.manifest_write_ = ManifestWrite::kRequired;
}

std::unique_ptr<FlushWork> LogFlusher::make_flush(Offset up_to, bool everything) {
  auto work = std::make_unique<FlushWork>();
  work->files_ = &log_.files.disk();
  work->directory_ = log_.files.directory();
  work->up_to_ = std::max(up_to, log_.durable.recovery_point);
  work->generation_ = log_.works.generation;
  size_t first = log_.segments.floor(log_.durable.recovery_point);
  while (first > 0 && log_.segments[first - 1].growing) --first;  // closed since, with one more index entry
  for (size_t i = first; i < log_.segments.count() && (log_.segments[i].base < up_to || everything); ++i)
    add_segment(*work, i);
  plan_manifest(*work, first);
  for (const PendingSnapshot& snapshot : log_.producers.pending()) {
    work->small_files_.push_back({log_.files.path(snapshot.offset, kSnapshotSuffix), snapshot.content});
    work->snapshots_.push_back(snapshot.offset);
  }
  work->epochs_version_ = log_.epochs.version();
  if (log_.epochs.unwritten() && !(everything && log_.epochs.written_below() >= log_.segments.end()))
    work->small_files_.push_back(
        {log_.files.path(kLeaderEpochFile), format_leader_epochs(log_.epochs->entries())});
  work->sync_directory_ |=
      log_.durable.names_pending || log_.durable.synced_segment_names < log_.durable.segment_names;
  work->segment_names_ = log_.durable.segment_names;
  plan_mark(*work, everything);
  if (up_to == log_.segments.end()) work->replayed_marks_ = log_.durable.replayed_marks;
  log_.durable.names_pending = false;
  log_.works.flushing = true;
  ++log_.works.count;
  return work;
}

bool LogFlusher::flush_due() const {
  const bool closed_segments = log_.segments.count() > 1 && log_.segments[log_.segments.count() - 2].growing;
  return !log_.works.flushing && (log_.durable.recovery_point < log_.segments.active().base ||
                                  closed_segments || !log_.producers.pending().empty() || mark_lags());
}

std::unique_ptr<FlushWork> LogFlusher::prepare_flush(Offset up_to) {
  if (log_.files.fenced() || log_.files.closed() || log_.works.flushing || log_.files.truncation_unfinished())
    return nullptr;
  up_to = std::min(up_to, log_.segments.end());
  const bool small_files = !log_.producers.pending().empty() || log_.epochs.unwritten() ||
                           log_.damage.version() != log_.durable.damage_version;
  const bool closed_segments = log_.segments.count() > 1 && log_.segments[log_.segments.count() - 2].growing;
  if (up_to <= log_.durable.recovery_point && !log_.durable.names_pending && !small_files &&
      !closed_segments && !mark_lags() && log_.durable.replayed_marks.empty())
    return nullptr;
  return make_flush(up_to, false);
}

Status LogFlusher::complete_flush(std::unique_ptr<FlushWork> work) {
  ASSERT(log_.works.flushing && work->generation_ == log_.works.generation,
         "a flush is handed back twice, or the log was truncated meanwhile");
  log_.works.flushing = false;
  --log_.works.count;
  for (const SegmentSync& segment : work->records_) segment.complete(log_);
  if (work->has_changed_mark_) log_.durable.journal.mark = work->new_mark_;
  if (!work->outcome_) {
    // Without the snapshot of a segment's base, recovery takes a gap that compaction has left before it for a hole.
    const bool gaps = log_.options.cleanup_compact && !log_.producers.pending().empty();
    if (work->records_durable_ && !gaps)
      log_.durable.synced_end = std::max(log_.durable.synced_end, work->up_to_);
    log_.durable.journal.release(log_.durable.synced_end);
    log_.durable.names_pending = true;
    return log_.files.storage_error("flush", work->outcome_.error(),
                                    work->sync_failed_ || !may_heal(work->outcome_.error()));
  }
  for (const FlushWork::Written& written : work->written_) {
    const size_t index = log_.segments.floor(written.segment);
    Segment& segment = log_.segments[index];
    if (segment.base != written.segment || !segment.growing) continue;  // retention took it
    GrowingIndexes& growing = *segment.growing;
    const auto mark = [](auto& tail, int32_t count) { tail.mark_written(count), tail.mark_synced(count); };
    mark(growing.offsets, written.offsets);
    mark(growing.times, written.times);
    mark(growing.txns, written.txns);
    if (written.txns > 0) segment.txn_entries = written.txns;
    const bool complete = growing.offsets.count() == written.offsets &&
                          growing.times.count() == written.times && growing.txns.count() == written.txns;
    if (!complete || index + 1 == log_.segments.count()) continue;
    segment.offset_entries = written.offsets, segment.time_entries = written.times,
    segment.txn_entries = written.txns;
    segment.growing.reset();
  }
  for (const Offset snapshot : work->snapshots_) log_.producers.mark_written(snapshot);
  log_.epochs.mark_written(work->epochs_version_);
  if (!work->replayed_marks_.empty()) log_.durable.replayed_marks.clear();
  log_.durable.damage_version = work->damage_version_;
  log_.durable.recovery_point =
      std::max(log_.durable.recovery_point, std::min(work->up_to_, log_.segments.end()));
  log_.durable.synced_segment_names = std::max(log_.durable.synced_segment_names, work->segment_names_);
  log_.durable.journal.release(log_.durable.recovery_point);
  return {};
}

Result<std::unique_ptr<FlushWork>> LogFlusher::prepare_close() {
  TRY(log_.files.usable());
  ASSERT(log_.is_detached_and_idle(), "closing needs the log detached and idle");
  Segment& segment = log_.segments.active();
  if (segment.max_timestamp > segment.growing->last_indexed_timestamp) {
    segment.growing->times.append(
        {segment.max_timestamp, static_cast<int32_t>(segment.max_timestamp_offset - segment.base)});
    segment.growing->last_indexed_timestamp = segment.max_timestamp;
  }
  if (log_.segments.end().value > 0) log_.producers.take_snapshot(log_.segments.end());
  auto work = make_flush(log_.segments.end(), true);
  // L2: the records are synced, as in a log that has taken none since a clean stop.
  if (log_.durable.recovery_point == log_.segments.end() && !work->sync_directory_) work->records_.clear();
  return work;
}

Status LogFlusher::complete_close(std::unique_ptr<FlushWork> work) {
  TRY(complete_flush(std::move(work)));
  log_.segments.close_files();
  log_.files.set_closed();
  return {};
}

// ---- the journal

bool LogFlusher::mark_lags() const {
  const JournalMark& mark = log_.durable.journal.mark;
  return mark && mark.first_segment < log_.segments.active().base;
}

// The mark passes the closed segments, so that compaction and repair may change them.
void LogFlusher::plan_mark(FlushWork& work, bool closing) const {
  const JournalMark& mark = log_.durable.journal.mark;
  const Offset active = log_.segments.active().base;
  if (!mark || (!closing && (work.up_to_ < active || !mark_lags()))) return;
  work.old_mark_ = mark;
  if (!closing) work.new_mark_ = {mark.token, active};
  work.sync_directory_ = true;
}

}  // namespace moldau
