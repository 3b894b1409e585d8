// LogLoader: what a clean stop spares and an unclean one demands.
#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "log/load/log_loader.h"
#include "log/state/checkpoint_files.h"
#include "log/state/producer_snapshot.h"

namespace moldau {

namespace {

// The listed part keeps its listed sum, so that the next check notices what has changed there.
void keep_header_sum(const LogParts& log, Segment& segment, const HeaderSum& all, const HeaderSum& unlisted) {
  const ListedSegment* listed = log.manifest->content().find(segment.base);
  const std::vector<DamagedRange> ranges = log.damage.in_segment(segment.base);
  if (listed && listed->header_sum && listed->size <= segment.size &&
      (ranges.empty() || ranges.back().end_byte <= listed->size))
    segment.header_sum = *listed->header_sum + unlisted;
  else
    segment.header_sum = ranges.empty() ? std::optional(all) : std::nullopt;
}

}  // namespace

bool LogLoader::report(int64_t bytes) {
  progress_.bytes_done += bytes;
  return !how_.progress || how_.progress(progress_);
}

// ---- indexes

// The files then hold exactly these entries, the last time entry the largest timestamp.
io::IoStatus LogLoader::write_indexes(Segment& segment, IndexBuild& indexes) {
  indexes.note_time(segment.base);
  segment.max_timestamp_known = true;
  segment.max_timestamp = indexes.max_timestamp, segment.max_timestamp_offset = indexes.max_timestamp_offset;
  segment.first_timestamp_known = true;
  segment.first_timestamp = indexes.first_timestamp;
  segment.aborted = AbortedBounds::of(indexes.txns);
  log_.durable.names_pending = true;
  const auto write = [&](std::string_view suffix, const std::string& bytes) -> io::IoStatus {
    const std::string path = segment.path(how_.directory, suffix);
    // After a crash most indexes are right, and emptying a file may wait for the disk.
    if (has(segment, suffix) && files_.read_whole(path, std::ssize(bytes) + 1) == bytes) return {};
    TRY_ASSIGN(const auto file, files_.open(path, io::OpenMode::kTruncate));
    return bytes.empty() ? io::IoStatus{} : file->write_at(0, as_bytes(bytes));
  };
  // First: the other two being there is taken to mean that this one is complete.
  if (!indexes.txns.empty()) {
    TRY(write(kTxnIndexSuffix, bytes_of_entries(indexes.txns)));
  } else if (segment.txn_entries != 0) {
    TRY(files_.remove(segment.path(how_.directory, kTxnIndexSuffix)));
  }
  TRY(write(kOffsetIndexSuffix, bytes_of_entries(indexes.offsets)));
  TRY(write(kTimeIndexSuffix, bytes_of_entries(indexes.times)));
  segment.offset_entries = static_cast<int32_t>(indexes.offsets.size());
  segment.time_entries = static_cast<int32_t>(indexes.times.size());
  segment.txn_entries = static_cast<int32_t>(indexes.txns.size());
  return {};
}

// A full disk must not keep the log from loading: only a loaded log's retention can free it. The next flush writes the files.
void LogLoader::keep_indexes_in_memory(Segment& segment, const IndexBuild& indexes) {
  segment.growing = std::make_unique<GrowingIndexes>();
  for (const auto& entry : indexes.offsets) segment.growing->offsets.append(entry);
  for (const auto& entry : indexes.times) segment.growing->times.append(entry);
  for (const auto& entry : indexes.txns) segment.growing->txns.append(entry);
  if (!indexes.txns.empty()) segment.txn_entries = kUnknownEntries;
}

// For a segment whose indexes are about to be written without its damaged batches.
io::IoStatus LogLoader::keep_damage(size_t index, IndexBuild& indexes) {
  LogDamage& damage = log_.damage;
  const SegmentView view = LogExaminer::view(log_, index);
  if (view.damaged.empty()) return {};
  damage.set_bad_indexes(view.base, true);
  // Only the old index still knows the abort markers among them.
  TRY_ASSIGN(const auto old, read_txn_index(files_, view));
  for (const TxnEntry& entry : old)
    if (damage.contains(entry.txn.last_offset)) indexes.txns.push_back(entry);
  std::ranges::sort(indexes.txns, {}, [](const TxnEntry& entry) { return entry.txn.last_offset; });
  return log_.manifest->apply([&](LogManifest& manifest) { manifest.state.damage = damage.rows(); });
}

// Nothing is cut: what lies below the recovery point was durable once, and what follows still is.
io::IoStatus LogLoader::rebuild_indexes(size_t index) {
  Segment& segment = log_.segments[index];
  TRY(reload_producers(log_, segment.base, how_.now_ms));
  IndexBuild indexes;
  std::vector<AbortedTransaction> aborted;
  LogExaminer examiner(log_);
  const auto on_batch = [&](const ScannedBatch& batch) {
    indexes.note(batch.frame, batch.position, segment.base, how_.options.index_interval_bytes);
    log_.producers.replay(batch, how_.now_ms, &aborted);
  };
  TRY(examiner.walk(index, {on_batch, [&](const DamagedRange& range) {
                              examiner.note_skipped_range(range, log_.segments.end_of(index));
                            }}));
  for (const AbortedTransaction& txn : aborted) indexes.txns.push_back({txn});
  TRY(keep_damage(index, indexes));
  const auto written = write_indexes(segment, indexes);
  if (written || written.error().kind != io::IoError::Kind::kNoSpace) return written;
  // A full disk must not keep the log from loading.
  segment.offset_entries = segment.time_entries = segment.txn_entries = 0;
  log_.damage.set_bad_indexes(segment.base, true);
  if (!aborted.empty())
    log_.damage.add_stale_producer_state({segment.base, log_.segments.end_of(index), Offset(0)});
  return {};
}

io::IoStatus LogLoader::check_txn_index(size_t index) {
  Segment& segment = log_.segments[index];
  const ListedSegment* listed = listed_.manifest().find(segment.base);
  const auto is_listed_sum = [&](uint32_t sum) { return !listed || listed->txn_sum.value_or(sum) == sum; };
  // Whatever took the manifest may have taken this index, and only the batches can tell.
  if (segment.txn_entries == 0 && manifest_lost_) return rebuild_indexes(index);
  if (segment.txn_entries == 0) return is_listed_sum(0) ? io::IoStatus() : rebuild_indexes(index);
  TRY_ASSIGN(const std::string bytes,
             files_.read_whole(segment.path(how_.directory, kTxnIndexSuffix), int64_t{1} << 31));
  Offset last = segment.base - 1;
  bool sound = bytes.size() % TxnEntry::kSize == 0;
  for (size_t at = 0; sound && at < bytes.size(); at += TxnEntry::kSize) {
    const auto* p = reinterpret_cast<const uint8_t*>(bytes.data()) + at;
    const AbortedTransaction txn = TxnEntry::load(p).txn;
    sound = load_be<int16_t>(p) == TxnEntry::kVersion && txn.producer_id.value >= 0 &&
            txn.first_offset.value >= 0 && txn.first_offset < txn.last_offset && txn.last_offset > last &&
            txn.last_offset < log_.segments.end_of(index) && txn.last_stable_offset <= txn.last_offset + 1 &&
            txn.last_stable_offset.value >= 0;
    last = txn.last_offset;
    segment.aborted.add(txn);
  }
  segment.txn_entries = static_cast<int32_t>(bytes.size() / TxnEntry::kSize);
  if (sound) return is_listed_sum(segment.aborted.sum()) ? io::IoStatus() : rebuild_indexes(index);
  warn(segment.path("", kTxnIndexSuffix) + " doesn't match its segment; rebuilding it");
  return rebuild_indexes(index);
}

// ---- a clean stop

// Where the last entry of the offset index points to, if both indexes agree with the batches.
io::IoResult<int64_t> LogLoader::tail_position(std::shared_ptr<const io::File> records, bool& indexes_fit) {
  Segment& segment = log_.segments.active();
  const auto count = [&](std::string_view suffix, int64_t entry_size, int32_t& entries) -> io::IoStatus {
    TRY_ASSIGN(const io::FileStatus status, files_.status(segment.path(how_.directory, suffix)));
    entries = static_cast<int32_t>(std::min<int64_t>(status.size / entry_size, INT32_MAX / 64));
    indexes_fit = indexes_fit && status.size == entries * entry_size;
    return {};
  };
  TRY(count(kOffsetIndexSuffix, OffsetEntry::kSize, segment.offset_entries));
  TRY(count(kTimeIndexSuffix, TimeEntry::kSize, segment.time_entries));
  SegmentView view = log_.segments.view_of(log_.segments.count() - 1);
  view.stem = segment.path(how_.directory, "");
  view.log = std::move(records);
  SegmentSearch search(&files_, view, SegmentSearch::Waiting::kAllowed);
  const auto position = search.last_indexed_position();
  const auto timed = search.position_for_timestamp(std::numeric_limits<WallMs>::max());
  for (const auto* found : {&position, &timed}) {
    if (!*found && !found->error().corrupt)
      return std::unexpected(found->error().error.value_or(io::IoError{}));
    indexes_fit = indexes_fit && *found;
  }
  indexes_fit = indexes_fit && !search.index_damaged();
  return position.value_or(0);
}

io::IoStatus LogLoader::load_clean() {
  LogParts& log = log_;
  const size_t last = log.segments.count() - 1;
  bool fits = has(log.segments[last], kOffsetIndexSuffix) && has(log.segments[last], kTimeIndexSuffix);
  Segment& active = log.segments[last];
  TRY_ASSIGN(const auto file, files_.open(active.path(how_.directory, kLogSuffix), io::OpenMode::kRead));
  int64_t from = 0;
  if (fits) {
    TRY_ASSIGN(from, tail_position(file, fits));
  }
  TRY_ASSIGN(const ScanEnd end,
             scan_segment(*file, fits ? from : 0, active.size, {.base = active.base, .check_sums = false},
                          [](const ScannedBatch&) {}));
  if (!end.problem.empty()) {
    warn("the log is damaged despite a clean shutdown (" + end.problem + " at byte " +
         std::to_string(end.valid_bytes) + "): recovering");
    return recover();
  }
  // A clean stop leaves the recovery point and a snapshot at the log end.
  const bool knows_end = !plan_.is_imported || (!log.producers.snapshots().empty() &&
                                                log.producers.snapshots().back() == plan_.recovery_point);
  const bool ends_elsewhere = active.size > 0 && knows_end && end.next != plan_.recovery_point;
  if (ends_elsewhere || !log.damage.in_segment(active.base).empty()) return recover();
  log.segments.set_end(std::max(end.next, active.base));
  for (size_t i = 0; i <= last; ++i) {
    const Segment& segment = log.segments[i];
    if ((i == last && !fits) || !has(segment, kOffsetIndexSuffix) || !has(segment, kTimeIndexSuffix)) {
      if (segment.size > 0) warn("rebuilding the indexes of segment " + std::to_string(segment.base.value));
      TRY(rebuild_indexes(i));
    } else {
      TRY(check_txn_index(i));
    }
  }
  TRY(remove_stray_snapshots());
  TRY(reload_producers(log, log.segments.end(), how_.now_ms));
  make_active_grow();
  if (!log.durable.names_pending)
    active.growing->mark_synced();  // no index was rebuilt, so the clean stop has synced them
  return {};
}

void LogLoader::make_active_grow() {
  Segment& active = log_.segments.active();
  active.jitter_ms = log_.segments.draw_jitter(log_.options);
  if (active.size == 0) active.header_sum = HeaderSum();
  if (active.growing) return;
  ASSERT(active.offset_entries != kUnknownEntries && active.time_entries != kUnknownEntries,
         "the indexes were counted or written");
  active.growing = std::make_unique<GrowingIndexes>(IndexTail<OffsetEntry>(active.offset_entries),
                                                    IndexTail<TimeEntry>(active.time_entries),
                                                    IndexTail<TxnEntry>(active.txn_entries));
}

// ---- an unclean stop

// Whether records are missing between `next`, where the segment's batches end, and the following segment. A roll leaves no
// gap there, and compaction changes only flushed segments. A snapshot shows that everything before it was flushed.
io::IoResult<bool> LogLoader::hole_after(size_t index, Offset next) {
  if (index + 1 == log_.segments.count()) return false;
  const Offset base = log_.segments[index + 1].base;
  if (listed_.closed(log_.segments[index].base)) return false;  // its size was compared
  if (base <= next || plan_.trusts_files ||
      base <= (plan_.is_imported ? how_.cleaned_to : listed_.manifest().state.cleaned_to).value_or(Offset(0)))
    return false;
  if (base - next > INT32_MAX / 2) return false;  // a copied gap that was too wide to lie inside a segment
  if (next >= contiguous_from_ || log_.producers.snapshots().empty() ||
      log_.producers.snapshots().back() < base)
    return true;
  // Kafka writes the snapshot before the flush. Then only the index may show that the segment was longer.
  const Segment& segment = log_.segments[index];
  if (!has(segment, kTimeIndexSuffix)) return false;
  TRY_ASSIGN(const std::string entries, files_.read_whole(segment.path(how_.directory, kTimeIndexSuffix)));
  if (entries.empty() || entries.size() % TimeEntry::kSize != 0) return false;
  const TimeEntry last = TimeEntry::load(as_bytes(entries).last(TimeEntry::kSize).data());
  return last.timestamp > 0 && last.relative_offset >= next - segment.base &&
         last.relative_offset < base - segment.base;
}

// Ends the log in this segment if the scan has found an invalid batch, or if a hole follows.
io::IoStatus LogLoader::remove_damage(size_t index, const ScanEnd& end) {
  const Offset base = log_.segments[index].base, next = std::max(end.next, base);
  if (!end.problem.empty()) {
    warn("truncating at offset " + std::to_string(next.value) + ", byte " + std::to_string(end.valid_bytes) +
         " of segment " + std::to_string(base.value) + ": " + end.problem);
    return cut_after(index, end.valid_bytes);
  }
  TRY_ASSIGN(const bool hole, hole_after(index, next));
  if (!hole) return {};
  warn("offsets " + std::to_string(next.value) + " to " +
       std::to_string(log_.segments[index + 1].base.value - 1) + " are missing: removing the later segments");
  return log_.segments.remove_from(index + 1, &removed_);
}

io::IoStatus LogLoader::recover() {
  LogParts& log = log_;
  const size_t first = log.segments.floor(plan_.recovery_point.value_or(Offset(0)));
  progress_ = {.segments_total = static_cast<int32_t>(log.segments.count() - first)};
  for (size_t i = first; i < log.segments.count(); ++i) progress_.bytes_total += log.segments[i].size;
  for (size_t i = 0; i < first; ++i) {
    const Segment& segment = log.segments[i];
    if (has(segment, kOffsetIndexSuffix) && has(segment, kTimeIndexSuffix))
      TRY(check_txn_index(i));
    else
      TRY(rebuild_indexes(i));
  }
  stored_epochs_ = *log.epochs;
  log.epochs.truncate_from_end(log.segments[first].base);
  log.segments.set_end(log.segments[first].base);
  TRY(reload_producers(log, log.segments.end(), how_.now_ms));
  if (first > 0) log.producers.take_snapshot(log.segments.end());

  Offset next(-1);
  LeaderEpoch epoch = kNoLeaderEpoch;  // the file may speak of records that were cut since
  for (size_t i = first; i < log.segments.count(); ++i) {
    // The process that died may not have come to writing it; retention and the next recovery count on it.
    if (i > first) log.producers.take_snapshot(log.segments[i].base);
    TRY_ASSIGN(const ScanEnd end, recover_segment(i, next, epoch));
    next = std::max(end.next, log.segments[i].base), epoch = end.epoch;
    log.segments.set_end(next);
    ++progress_.segments_done;
  }
  TRY(remove_stray_snapshots());
  make_active_grow();
  return {};
}

// Whether the log ended exactly there, apart from a write that had not returned. A truncation notes no bytes.
bool LogLoader::ends_at_witness() const {
  return !plan_.is_imported && how_.witnessed.bytes > 0 && how_.witnessed.end == plan_.known_end;
}

JudgeRules LogLoader::recovery_rules(size_t index, LeaderEpoch epoch_before) const {
  const LogManifest& manifest = listed_.manifest();
  JudgeRules rules = LogExaminer::rules(log_, index);
  rules.epochs = stored_epochs_;
  const Offset damage_end = rules.known.empty() ? Offset(0) : rules.known.back().end;
  rules.epochs_end = stored_epochs_.empty()
                         ? Offset(0)
                         : std::max({manifest.end, plan_.recovery_point.value_or(Offset(0)),
                                     plan_.is_imported ? Offset(0) : damage_end});
  rules.epoch_before = epoch_before;
  const bool is_witnessed =
      how_.witnessed.last_epoch != kNoLeaderEpoch && how_.witnessed.bytes == log_.segments.bytes();
  rules.max_epoch = is_witnessed ? how_.witnessed.last_epoch : how_.max_epoch;
  const ListedSegment* listed = manifest.find(rules.base);
  if (listed && listed->header_sum && listed->header_sum->offsets == manifest.end_of(*listed) - rules.base)
    rules.gapless_end = manifest.end_of(*listed);
  if (index + 1 < log_.segments.count()) return rules;
  // The manifest and the journal's mark each give the end offset of a last segment with a certain size.
  const auto now = std::tuple(rules.base, log_.segments[index].size, plan_.known_end);
  const bool has_recorded_end = (listed && listed == &manifest.segments.back() &&
                                 now == std::tuple(listed->base, listed->size, manifest.end)) ||
                                now == std::tuple(replayed_.segment, replayed_.size, replayed_.end);
  rules.end = ends_at_witness() || has_recorded_end ? plan_.known_end : kBeyondAnyOffset;
  return rules;
}

// Visits the batches as far as they were durable, also those behind damage, and records the ranges.
io::IoResult<ScanEnd> LogLoader::recover_durable(size_t index, const io::File& file, const ScanRules& rules,
                                                 const std::function<void(const ScannedBatch&)>& visit) {
  const Segment& segment = log_.segments[index];
  const bool is_last = index + 1 == log_.segments.count();
  const JudgeRules judging = recovery_rules(index, rules.epoch_before);
  const Offset damage_end = judging.known.empty() ? Offset(0) : judging.known.back().end;
  const Offset durable_end = std::max(plan_.durable_end, damage_end);
  ScanEnd end{.next = rules.next, .epoch = rules.epoch_before};
  if (segment.base >= durable_end) return end;

  LogExaminer examiner(log_);
  std::vector<DamagedRange> ranges;
  std::optional<DamagedRange> tail;
  bool stopped = false;
  const auto keep = [&](const DamagedRange& range) {
    ranges.push_back(range);
    examiner.note_skipped_range(range, kBeyondAnyOffset);
    for (const EpochEntry& entry : stored_epochs_.entries())
      if (entry.start >= range.first && entry.start < std::min(range.end, judging.epochs_end))
        log_.epochs.assign(entry.epoch, entry.start);
    end.valid_bytes = range.end_byte, end.next = range.end;
  };
  const auto on_batch = [&](const ScannedBatch& batch) {
    stopped = stopped ||
              (end.next >= durable_end && (ranges.empty() || ranges.back().end_byte < batch.position)) ||
              (end.next >= contiguous_from_ && batch.frame.base_offset != end.next);
    if (stopped) return;
    visit(batch);
    end.valid_bytes = batch.end_position(), end.next = batch.frame.next_offset();
    // Not the maximum: a raised epoch must not make all later segments look stale.
    if (batch.frame.leader_epoch != kNoLeaderEpoch) end.epoch = batch.frame.leader_epoch;
  };
  const auto on_range = [&](const DamagedRange& range) {
    stopped = stopped || range.first >= durable_end;
    if (stopped) return;
    // A range never claims offsets that were not durable: the batch behind it may be damaged too, or part of a torn one.
    stopped = is_last && (range.end_byte == segment.size || range.end > durable_end);
    if (stopped)
      tail = range;
    else
      keep(range);
  };
  SegmentWalk walk(judging, 0, segment.size, {on_batch, on_range});
  while (!walk.done() && !stopped) {
    const int64_t before = end.valid_bytes;
    TRY(walk.run(&file, 1 << 20));
    if (!report(end.valid_bytes - before))
      return std::unexpected(io::IoError{io::IoError::Kind::kClosed, file.path() + ": recovery was stopped"});
  }
  const Offset next = std::max(end.next, segment.base);
  const bool is_short =
      is_last && (listed_.lacks_listed_tail() ||
                  std::pair(segment.base, segment.size) < std::pair(replayed_.segment, replayed_.size) ||
                  damage_end > next || (ends_at_witness() && log_.segments.bytes() < how_.witnessed.bytes));
  if (!stopped && is_short && next < durable_end)
    tail = {next, next, segment.base, segment.size, segment.size, "the file is too short"};
  if (tail) {
    tail->end = std::max(plan_.known_end, damage_end);
    if (how_.only_copy && tail->end > tail->first)
      keep(*tail);
    else if (std::max({listed_.manifest().end, how_.journaled_end, replayed_.end}) > next)
      log_.damage.lower_status(LogStatus::kShort);
    if (end.valid_bytes < segment.size) end.problem = tail->reason;
  } else if (!stopped && next < durable_end) {
    TRY_ASSIGN(const bool hole, hole_after(index, next));
    if (hole)
      keep({next, rules.next_segment, segment.base, segment.size, segment.size, "the batches are missing"});
  }
  examiner.record(index, ranges);
  return end;
}

io::IoResult<ScanEnd> LogLoader::recover_segment(size_t index, Offset next, LeaderEpoch epoch) {
  Segment& segment = log_.segments[index];
  TRY_ASSIGN(const auto file, files_.open(segment.path(how_.directory, kLogSuffix), io::OpenMode::kRead));
  ScanRules rules{.base = segment.base,
                  .contiguous_from = contiguous_from_,
                  .epoch_before = epoch,
                  .max_epoch = how_.max_epoch,
                  .next = next};
  if (plan_.recovery_point) rules.epochs_from = *plan_.recovery_point;
  if (index + 1 < log_.segments.count()) rules.next_segment = log_.segments[index + 1].base;
  rules.can_fetch_again = how_.is_replicated && !how_.only_copy;
  rules.progress = [&](int64_t bytes) { return report(bytes); };
  IndexBuild indexes;
  std::vector<AbortedTransaction> aborted;
  const ListedSegment* listed = listed_.manifest().find(segment.base);
  const Offset synced_end =
      std::max({plan_.recovery_point.value_or(Offset(0)), listed_.manifest().end, replayed_.end});
  HeaderSum unlisted;
  const auto visit = [&](const ScannedBatch& batch) {
    indexes.note(batch.frame, batch.position, segment.base, how_.options.index_interval_bytes);
    BatchFrame frame = batch.frame;
    if (listed && batch.position >= listed->size) unlisted.add(frame);
    if (frame.leader_epoch.value >= 0 &&
        frame.last_offset < listed_.manifest().end)  // the manifest overrules the batch
      frame.leader_epoch = stored_epochs_.epoch_for_offset(frame.last_offset).value_or(frame.leader_epoch);
    take_epoch(frame);
    // The earlier process may have seen a sync of these bytes fail (S4).
    if (batch.frame.last_offset >= synced_end)
      segment.unsynced_from = std::min(segment.unsynced_from, batch.position);
    log_.producers.replay(batch, how_.now_ms, &aborted);
  };
  TRY_ASSIGN(ScanEnd end, recover_durable(index, *file, rules, visit));
  if (end.problem.empty() && end.valid_bytes < segment.size) {
    rules.next = end.next, rules.epoch_before = end.epoch;
    TRY_ASSIGN(end, scan_segment(*file, end.valid_bytes, segment.size, rules, visit));
  }
  for (const AbortedTransaction& txn : aborted) indexes.txns.push_back({txn});
  TRY(remove_damage(index, end));  // first, because the old index may be the evidence
  keep_header_sum(log_, segment, indexes.header_sum, unlisted);
  TRY(keep_damage(index, indexes));
  auto written = write_indexes(segment, indexes);
  if (!written && (written.error().kind != io::IoError::Kind::kNoSpace || plan_.trusts_files))
    return std::unexpected(std::move(written).error());
  if (!written) keep_indexes_in_memory(segment, indexes);
  return end;
}

io::IoStatus LogLoader::cut_after(size_t index, int64_t valid_bytes) {
  reached<"recovery truncates a damaged segment">();
  TRY(log_.segments.remove_from(index + 1, &removed_));
  Segment& segment = log_.segments[index];
  TRY(removed_.keep_tail(segment.base, valid_bytes));
  TRY_ASSIGN(const auto file,
             files_.open(segment.path(how_.directory, kLogSuffix), io::OpenMode::kReadWrite));
  TRY(file->truncate(valid_bytes));
  TRY(file->sync());  // what was cut must not come back behind what is appended next
  log_.segments.resize(segment, valid_bytes);
  return {};
}

}  // namespace moldau
