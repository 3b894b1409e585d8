// Log: making records durable, off the lane.
#include <algorithm>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "io/bad_blocks.h"
#include "log/segment/segment.h"
#include "log/segment/segment_scan.h"
#include "log/state/checkpoint_files.h"
#include "log/write/log_flusher.h"

namespace moldau {
namespace {

// In a damaged segment, unreadable blocks are left to the repair.
io::IoStatus rewrite_chunk(io::File& file, int64_t position, MutableBytes chunk, bool damaged) {
  const auto whole = file.read_at(position, chunk);
  if (whole) return file.write_at(position, Bytes(chunk).first(*whole));
  if (!damaged) return std::unexpected(whole.error());
  TRY_ASSIGN(io::PartialRead read, io::read_past_bad_blocks(file, position, chunk));
  std::vector<int64_t> stops = std::move(read.bad_blocks);
  stops.push_back(position + static_cast<int64_t>(read.bytes));
  int64_t from = position;
  for (const int64_t stop : stops) {
    if (from < stop)
      TRY(file.write_at(from, Bytes(chunk).subspan(static_cast<size_t>(from - position),
                                                   static_cast<size_t>(stop - from))));
    from = stop + io::kBadBlockBytes;
  }
  return {};
}

}  // namespace

// Writing the bytes makes their pages dirty again. If the page cache has lost them meanwhile, what was read is what the disk
// holds, and the checksums tell.
io::IoStatus FlushWork::rewrite(const Records& records, io::File& file) {
  constexpr int64_t kChunkBytes = 1 << 20;
  const auto before = files_->status(records.path);
  std::vector<uint8_t> chunk(
      static_cast<size_t>(std::min(kChunkBytes, records.rewrite_to - records.rewrite_from)));
  for (int64_t at = records.rewrite_from; at < records.rewrite_to; at += kChunkBytes) {
    const auto length = static_cast<size_t>(std::min(kChunkBytes, records.rewrite_to - at));
    TRY(rewrite_chunk(file, at, MutableBytes(chunk).first(length), records.damaged));
  }
  // The modification time is the age of a segment without timestamps. An append meanwhile has rightly changed it.
  if (before && file.size() == before->size) (void)files_->set_modified(records.path, before->modified_ms);
  if (records.damaged) return {};
  TRY_ASSIGN(const ScanEnd end, scan_segment(file, records.rewrite_from, records.rewrite_to,
                                             {.base = records.base}, [](const ScannedBatch&) {}));
  if (end.problem.empty()) return {};
  return std::unexpected(
      io::IoError{io::IoError::Kind::kFailed, records.path + ": the disk has lost a write at byte " +
                                                  std::to_string(end.valid_bytes) + ": " + end.problem});
}

io::IoStatus FlushWork::sync_records(Records& records, io::SyncGroup& syncs) {
  std::shared_ptr<io::File> file = std::move(records.file);
  const bool rewrites = records.rewrite_from < records.rewrite_to;
  if (!file || rewrites) {
    auto writable = files_->open(records.path, io::OpenMode::kReadWrite);
    // Retention may have taken the segment away meanwhile, or the whole directory was renamed to be deleted.
    if (!writable && writable.error().kind == io::IoError::Kind::kNotFound) return {};
    if (!writable) return std::unexpected(std::move(writable).error());
    if (rewrites) TRY(rewrite(records, **writable));
    if (!file) file = std::move(*writable);
  }
  auto synced = syncs.add(*file);
  sync_failed_ = !synced;
  records.synced = synced.has_value();
  return synced;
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

// SyncBeforeUnmark: the records are synced by now. A log whose mark cannot be created does without the journal.
io::IoStatus FlushWork::change_marks() {
  const auto path = [&](JournalToken token) { return directory_ + "/" + journal_mark_name(token); };
  if (new_mark_.token != JournalToken::kNone && !files_->open(path(new_mark_.token), io::OpenMode::kCreate))
    new_mark_ = {};
  return old_mark_ == JournalToken::kNone ? io::IoStatus() : files_->remove_all(path(old_mark_));
}

io::IoStatus FlushWork::write_indexes(io::SyncGroup& syncs) {
  TRY(change_marks());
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
  if (!sync_directory_) return {};
  auto synced = syncs.add_directory(directory_);
  if (synced || synced.error().kind == io::IoError::Kind::kNotFound) return {};
  // Without a descriptor the sync hasn't begun.
  sync_failed_ = synced.error().kind != io::IoError::Kind::kTooMany;
  return synced;
}

io::IoStatus FlushWork::take_step(Step step, io::SyncGroup& syncs) {
  switch (step) {
    case Step::kRecords:
      for (Records& records : records_) TRY(sync_records(records, syncs));
      return {};
    case Step::kIndexes:
      indexes_written_ = write_indexes(syncs);
      if (!indexes_written_ && (sync_failed_ || !may_heal(indexes_written_.error()))) return indexes_written_;
      return sync_directory(syncs);
    case Step::kManifest: records_durable_ = true; return write_small_files(syncs);
    case Step::kNames:
      TRY(manifest_.file->move_mark(syncs));
      for (const SmallFile& file : small_files_) TRY(syncs.end_replace(file.path));
  }
  return {};
}

void FlushWork::run_step(Step step, io::SyncGroup& syncs) {
  if (outcome_) outcome_ = take_step(step, syncs);
}

void FlushWork::run() {
  io::SyncGroup at_once(*files_);
  for (const Step step : kSteps) run_step(step, at_once);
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
  work.records_.push_back({.base = segment.base,
                           .path = segment.path(log_.files.directory(), kLogSuffix),
                           .file = segment.files ? segment.files->log.open_file() : nullptr,
                           .size = segment.size,
                           .rewrite_from = segment.unsynced_from,
                           .rewrite_to = segment.watched_from(),
                           .damaged = !log_.damage.in_segment(segment.base).empty() ||
                                      log_.damage.suspects().contains(segment.base)});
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
void LogFlusher::plan_manifest(FlushWork& work, size_t first, bool closing) const {
  const SegmentSet& segments = log_.segments;
  const size_t next = first + work.records_.size();
  for (size_t i = first; i < next; ++i) work.listed_.push_back(segments.listed(i));
  if (next < segments.count()) work.listed_.push_back({segments[next].base, 0, 0});
  if (std::exchange(log_.durable.has_new_sums, false))
    for (size_t i = 0; i < first; ++i) work.summed_.push_back(segments.listed(i));
  work.listed_end_ = next < segments.count() ? segments[next].base : segments.end();
  work.manifest_ = log_.manifest_update();
  work.damage_version_ = log_.damage.version();
  if (work.damage_version_ != log_.durable.damage_version)
    work.manifest_write_ = ManifestWrite::kRequired;
  else if (!closing && log_.unflushed() >= log_.options.flush_messages)  // appends wait for this flush
    work.manifest_write_ = ManifestWrite::kLazy;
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
  plan_manifest(*work, first, everything);
  for (const PendingSnapshot& snapshot : log_.producers.pending()) {
    work->small_files_.push_back({log_.files.path(snapshot.offset, kSnapshotSuffix), snapshot.content});
    work->snapshots_.push_back(snapshot.offset);
  }
  work->epochs_version_ = log_.epochs.version();
  if (log_.epochs.unwritten() && !(everything && log_.epochs.written_below() >= log_.segments.end()))
    work->small_files_.push_back(
        {log_.files.path(kLeaderEpochFile), format_leader_epochs(log_.epochs->entries())});
  work->sync_directory_ |= log_.durable.names_pending;
  plan_marks(*work, everything);
  log_.durable.names_pending = false;
  log_.works.flushing = true;
  ++log_.works.count;
  return work;
}

bool LogFlusher::flush_due() const {
  const bool closed_segments = log_.segments.count() > 1 && log_.segments[log_.segments.count() - 2].growing;
  return !log_.works.flushing && (log_.durable.recovery_point < log_.segments.active().base ||
                                  closed_segments || !log_.producers.pending().empty());
}

std::unique_ptr<FlushWork> LogFlusher::prepare_flush(Offset up_to) {
  if (log_.files.fenced() || log_.files.closed() || log_.works.flushing || log_.files.truncation_unfinished())
    return nullptr;
  up_to = std::min(up_to, log_.segments.end());
  const bool small_files = !log_.producers.pending().empty() || log_.epochs.unwritten() ||
                           log_.damage.version() != log_.durable.damage_version;
  const bool closed_segments = log_.segments.count() > 1 && log_.segments[log_.segments.count() - 2].growing;
  if (up_to <= log_.durable.recovery_point && !log_.durable.names_pending && !small_files && !closed_segments)
    return nullptr;
  return make_flush(up_to, false);
}

Status LogFlusher::complete_flush(std::unique_ptr<FlushWork> work) {
  ASSERT(log_.works.flushing && work->generation_ == log_.works.generation,
         "a flush is handed back twice, or the log was truncated meanwhile");
  log_.works.flushing = false;
  --log_.works.count;
  for (const FlushWork::Records& records : work->records_) {
    Segment& segment = log_.segments[log_.segments.floor(records.base)];
    if (records.synced && segment.base == records.base) segment.unsynced_from = records.size;
  }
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
  log_.durable.damage_version = work->damage_version_;
  log_.durable.recovery_point =
      std::max(log_.durable.recovery_point, std::min(work->up_to_, log_.segments.end()));
  note_marks(*work);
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

std::optional<JournalTail> LogFlusher::journal_tail() const {
  const Segment& segment = log_.segments.active();
  JournalPlace place = log_.durable.journal.next;
  if (!log_.durable.journal.marked() || place.segment != segment.base || !log_.files.usable())
    return std::nullopt;
  // With damage, the segment's file may be a new one, whose name is not durable.
  if (!segment.files || !segment.files->log.open_file() || log_.damage.any()) return std::nullopt;
  place.position = std::max(place.position, segment.unsynced_from);
  if (place.position >= segment.size) return std::nullopt;
  return JournalTail{place, segment.size - place.position, log_.segments.end(),
                     segment.files->log.open_file()};
}

Status LogFlusher::on_journaled(const JournalTail& committed, const JournalPin& pin) {
  TRY(log_.files.usable());
  ASSERT(committed.end <= log_.segments.end(), "MarkedBytesStay");
  JournalLink& link = log_.durable.journal;
  if (link.next.token == committed.place.token)
    link.next.position = committed.place.position + committed.length;
  link.hold(pin, committed.end);
  link.release(log_.durable.recovery_point);  // a flush may have overtaken the commit
  return {};
}

void LogFlusher::plan_marks(FlushWork& work, bool closing) const {
  const JournalLink& link = log_.durable.journal;
  const Offset active = log_.segments.active().base;
  if (!closing && (work.up_to_ < active || (link.marked() && link.next.segment == active))) return;
  work.old_mark_ = link.next.token;
  if (!closing) work.new_mark_ = {link.spare, active};
  work.sync_directory_ |= link.marked() || work.new_mark_.token != JournalToken::kNone;
}

void LogFlusher::note_marks(const FlushWork& work) {
  JournalLink& link = log_.durable.journal;
  link.release(log_.durable.recovery_point);
  if (work.old_mark_ != JournalToken::kNone) link.next = {};
  if (work.new_mark_.token == JournalToken::kNone) return;
  link.next = work.new_mark_;
  link.spare = JournalToken::kNone;
}

// Not a whole flush, because a truncation must work on a full disk.
Status LogFlusher::leave_journal() {
  if (log_.durable.journal.marked() && !is_planted(PlantedBug::kReplaysTruncatedRecords)) {
    FlushWork work;
    work.files_ = &log_.files.disk();
    work.directory_ = log_.files.directory();
    add_segment(work, log_.segments.floor(log_.durable.journal.next.segment));
    work.parts_.clear();
    work.manifest_ = log_.manifest_update();
    plan_marks(work, true);
    work.run();
    if (!work.outcome_)
      return log_.files.storage_error("truncate", work.outcome_.error(),
                                      work.sync_failed_ || !may_heal(work.outcome_.error()));
  }
  log_.durable.journal = {};
  return {};
}

}  // namespace moldau
