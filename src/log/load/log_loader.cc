#include "log/load/log_loader.h"

#include <algorithm>
#include <ranges>

#include "base/planted_bug.h"
#include "log/state/checkpoint_files.h"
#include "log/write/log_appender.h"
#include "log/write/log_syncer.h"

namespace moldau {
namespace {

bool not_found(const io::IoStatus& status) {
  return !status && status.error().kind == io::IoError::Kind::kNotFound;
}

// 00000000000000000000-0000000000.checkpoint.deleted is Raft's to remove.
constexpr std::string_view kRaftSnapshotDeleted = ".checkpoint.deleted";

// Retention renames the oldest segments some time before it removes them.
Offset end_of_deleted_segments(const std::set<std::string>& names) {
  const std::string deleted_suffix = std::string(kLogSuffix).append(kDeletedSuffix);
  bool any = false;
  for (const std::string& name : names) {
    const auto base = offset_of_file_name(name);
    if (base && name.ends_with(kLogSuffix)) return any ? *base : Offset(0);
    any = any || (base && name.ends_with(deleted_suffix));
  }
  return Offset(0);
}

ReplayedMark last_replayed(const std::set<std::string>& names) {
  ReplayedMark last;
  for (const std::string& name : names) last = std::max(last, parse_replayed_mark_name(name).value_or(last));
  return last;
}

// Whether leader-epoch-checkpoint differs from the manifest only in epochs without records. An empty log needs no such file.
bool has_epochs_of_records(const io::IoResult<std::string>& text, const LogManifest& manifest) {
  if (!text) return text.error().kind == io::IoError::Kind::kNotFound && manifest.end == Offset(0);
  const auto entries = parse_leader_epochs(*text);
  const auto with_records =
      std::views::filter([&](const EpochEntry& entry) { return entry.start < manifest.end; });
  return entries && std::ranges::equal(*entries | with_records, manifest.state.epochs | with_records);
}

// The last process may have been killed before it synced the new directory, and no flush would make up for that.
io::IoStatus complete_creation(io::FileSystem& files, const std::string& directory,
                               const std::set<std::string>& names) {
  const std::string name(kPartitionMetadataFile);
  if (!names.contains(name)) return {};
  TRY_ASSIGN(const auto file, files.open(directory + "/" + name, io::OpenMode::kReadWrite));
  TRY(file->sync());
  TRY(files.sync_dir(directory));
  return files.sync_dir(parent_directory(directory));
}

DirectoryFacts read_facts(const LogParts& log, const LogOpen& how, const ReplayedMark& replayed) {
  DirectoryFacts facts{.clean_shutdown = how.clean_shutdown,
                       .recovery_point = how.recovery_point,
                       .journaled_end = std::max(how.journaled_end, replayed.end),
                       .witnessed_end = how.witnessed.end,
                       .only_copy = how.only_copy};
  for (size_t i = 0; i < log.segments.count(); ++i) facts.segments.push_back(log.segments.listed(i));
  return facts;
}

// After a crash, the witness has the header sum of the last segment. If that differs, nothing shows which unflushed batch has changed.
std::optional<Offset> start_of_changed_tail(const LogParts& log, const LogOpen& how) {
  const SegmentSet& segments = log.segments;
  const Segment& last =
      segments[segments.count() - (segments.count() > 1 && segments.active().size == 0 ? 2 : 1)];
  // The bytes are noted last, so they show that the sum belongs to this end.
  if (how.only_copy || segments.bytes() != how.witnessed.bytes || how.witnessed.header_sum == 0 ||
      !last.header_sum || last.header_sum->checksum == how.witnessed.header_sum)
    return std::nullopt;
  const Offset from = std::max(log.manifest->content().end, last.base);
  return from < segments.end() ? std::optional(from) : std::nullopt;
}

}  // namespace

Status LogLoader::load(LogTruncator& truncator) {
  const auto loaded = load_files();
  if (!loaded) {
    if (how_.shortage) *how_.shortage = shortage_of(loaded.error());
    return fail(ErrorCode::kKafkaStorageError,
                log_.files.name() + ": cannot load the log: " + loaded.error().message,
                shortage_of(loaded.error()));
  }
  Status restored = truncator.restore_active(how_.now_ms);
  if (const auto from = restored ? start_of_changed_tail(log_, how_) : std::nullopt) {
    warn("an offset or a leader epoch has changed since the crash; fetching the records from offset " +
         std::to_string(from->value) + " again");
    log_.damage.lower_status(LogStatus::kShort);
    restored = truncator.truncate_to(*from, how_.now_ms, TruncatedBatches::kKeep);
  }
  if (!restored && how_.shortage) *how_.shortage = log_.files.shortage();
  TRY(restored);
  // The next segment's name preserves the log end offset. Without space for it, the repair rolls.
  if (const Offset base = log_.segments.active().base;
      log_.segments.end() > base && !log_.damage.in_segment(base).empty())
    (void)begin_segment(log_, log_.segments.end(), how_.now_ms);
  log_.check_invariants();
  log_.segments.close_files();
  log_.files.witness() = how_.witness;
  return {};
}

io::IoStatus LogLoader::load_files() {
  if (io::IoStatus listed = list(); !listed) TRY(not_found(listed) ? make_directory() : std::move(listed));
  TRY_ASSIGN(const auto found, log_.manifest->load(names_));
  manifest_lost_ = found == ManifestFile::Found::kDamaged;
  const ManifestMark mark = log_.manifest->mark().value_or(ManifestMark());
  if (manifest_lost_) {
    warn("the manifest is missing, damaged or an old copy; rebuilding it from the directory");
    listed_.count_absent(mark);
  }
  const Offset deleted_below = end_of_deleted_segments(names_);
  replayed_ = last_replayed(names_);
  TRY(tidy());
  TRY_ASSIGN(const Format3Files older, read_format3_files(log_.files, names_));
  TRY(listed_.set_aside_unlisted(removed_));
  TRY(find_segments());
  if (listed_.manifest().restart) TRY(complete_restart());
  if (found == ManifestFile::Found::kUnmarked && !how_.clean_shutdown && log_.segments.bytes() == 0)
    TRY(complete_creation(files_, how_.directory, names_));

  const DirectoryFacts facts = read_facts(log_, how_, replayed_);
  LogManifest manifest = listed_.manifest();
  if (found != ManifestFile::Found::kCurrent) {
    TRY_ASSIGN(ImportedClues clues, read_clues(older, deleted_below));
    manifest = import_manifest(facts, std::move(clues));
  }
  plan_ = plan_load(manifest, facts);
  TRY(apply_plan(manifest, mark));
  return remove_names(older.names);
}

io::IoResult<ImportedClues> LogLoader::read_clues(const Format3Files& older, Offset deleted_below) {
  TRY(read_epochs());
  ImportedClues clues{.log_start = how_.log_start,
                      .cleaned_to = how_.cleaned_to,
                      .truncating_to = older.truncating_to,
                      .damage = older.damage.value_or(listed_.manifest().state.damage)};
  if (manifest_lost_) {
    clues.log_start = std::max(clues.log_start, log_.manifest->mark()->log_start);
  } else if (how_.is_replicated && !log_.options.may_be_remote()) {
    clues.deleted_below = std::max(deleted_below, older.deleted_below);
    // Kafka's checkpoint omits a log that starts with a segment, but its epochs begin there.
    if (const auto first = log_.epochs->earliest(); !log_.epochs.unwritten())
      clues.deleted_below = std::max(clues.deleted_below, first ? first->start : kBeyondAnyOffset);
  }
  return clues;
}

io::IoStatus LogLoader::apply_plan(const LogManifest& manifest, const ManifestMark& mark) {
  const std::optional<Offset> cleaned_to = manifest.state.cleaned_to;
  log_.damage = LogDamage::from_rows(manifest.state.damage);
  log_.damage.lower_status(how_.status);
  if (cleaned_to) log_.segments.set_cleaned_to(std::min(*cleaned_to, log_.damage.dirty_from()));
  TRY(listed_.restore_lost(std::max(plan_.durable_end, cleaned_to.value_or(Offset(0)))));
  TRY(remove_orphans());
  TRY(plan_.is_imported ? rebuild_unread_epochs() : adopt_listed_epochs());
  if (manifest_lost_)
    TRY(listed_.restore_absent(mark));
  else if (plan_.is_imported && how_.is_replicated && !log_.segments.empty() && !log_.options.may_be_remote())
    TRY(listed_.presume_lost_head());
  TRY(listed_.check_closed(removed_));
  // Neither the policy nor the cleaner's checkpoint rules out gaps: a follower copies those of its leader.
  if (how_.never_compacted) contiguous_from_ = plan_.recovery_point.value_or(Offset(0));
  if (is_planted(PlantedBug::kRecoveryTruncatesAtGap) && !log_.options.cleanup_compact &&
      plan_.recovery_point)
    contiguous_from_ = std::max(*plan_.recovery_point, cleaned_to.value_or(Offset(0)));
  if (log_.segments.empty()) TRY(start_empty(std::max(plan_.log_start, manifest.state.local_start)));
  TRY(plan_.trusts_files ? load_clean() : recover());
  TRY(finish());
  DurableEnds& durable = log_.durable;
  std::ranges::copy_if(names_, std::back_inserter(durable.replayed_marks),
                       [](const std::string& name) { return parse_replayed_mark_name(name).has_value(); });
  if (plan_.is_imported || plan_.trusts_files || log_.damage.any() || log_.segments.end() < replayed_.end) {
    TRY(listed_.relist(replayed_));
    return remove_replayed_marks(log_);
  }
  // An intact log leaves the replay's end to its next flush, which shares its syncs with other logs.
  durable.synced_end = durable.journal.end = replayed_.end;
  return listed_.relist({});
}

io::IoStatus LogLoader::complete_restart() {
  const ListedState& listed = listed_.manifest().state;
  RestartState state{listed.local_start, listed.log_start, {}, *listed_.manifest().restart};
  for (const EpochEntry& entry : listed.epochs) state.epochs.assign(entry.epoch, entry.start);
  warn("completing the interrupted restart at offset " + std::to_string(state.start.value));
  TRY(log_.segments.remove_from(0, &removed_));
  TRY(create_first_files(log_, state));
  TRY(list());
  return find_segments();
}

io::IoStatus LogLoader::adopt_listed_epochs() {
  const LogManifest& manifest = listed_.manifest();
  log_.epochs.clear();
  for (const EpochEntry& entry : manifest.state.epochs) log_.epochs.assign(entry.epoch, entry.start);
  const std::string wanted = format_leader_epochs(manifest.state.epochs);
  const auto text = files_.read_whole(path(kLeaderEpochFile));
  if (text == wanted) {
    log_.epochs.mark_written(log_.epochs.version());
  } else if (has_epochs_of_records(text, manifest)) {
    log_.epochs.mark_written_below(manifest.end);
  } else if (plan_.trusts_files) {  // after a crash the file may lag, and the next flush writes it
    warn(std::string(kLeaderEpochFile) + " is rebuilt: it differs from the manifest");
    const auto written = files_.replace(path(kLeaderEpochFile), as_bytes(wanted));
    if (!written && !may_heal(written.error())) return written;
  }
  // A damaged range was listed together with its epochs, also if its records had not been flushed.
  const auto ranges = log_.damage.ranges();
  log_.epochs.truncate_from_end(
      std::max({manifest.end, manifest.state.local_start, ranges.empty() ? Offset(0) : ranges.back().end}));
  return {};
}

io::IoStatus LogLoader::make_directory() {
  TRY(files_.create_directories(how_.directory));
  return files_.sync_dir(parent_directory(how_.directory));
}

io::IoStatus LogLoader::list() {
  TRY_ASSIGN(const auto entries, files_.list(how_.directory));
  names_.clear();
  for (const io::DirectoryEntry& entry : entries)
    if (!entry.is_directory) names_.insert(entry.name);
  return {};
}

io::IoStatus LogLoader::tidy() {
  std::vector<std::string> doomed, swaps, undone;
  std::optional<Offset> lowest_cleaned;
  for (const std::string& name : names_) {
    removed_.delete_if_expired(name);
    if (name.ends_with(kDeletedSuffix) && !name.ends_with(kRaftSnapshotDeleted)) doomed.push_back(name);
    const auto offset = offset_of_file_name(name);
    // Left alone, this index would show that its segment has vanished. If the index has a deleted twin, those files are from a compaction.
    if (offset && name.ends_with(kTimeIndexSuffix) && !names_.contains(name + std::string(kDeletedSuffix)) &&
        !names_.contains(offset_file_name(*offset, kLogSuffix)) &&
        names_.contains(offset_file_name(*offset, kLogSuffix) + std::string(kDeletedSuffix)))
      undone.push_back(name);
    if (name.ends_with(kCleanedSuffix) && !log_.manifest->is_mark(name) && !parse_replayed_mark_name(name)) {
      doomed.push_back(name);
      if (offset && (!lowest_cleaned || *offset < *lowest_cleaned)) lowest_cleaned = offset;
    }
    if (name.ends_with(kSwapSuffix) && offset) swaps.push_back(name);
  }
  // Compaction renames from the last segment to the first: a .swap at or above a .cleaned belongs to one that wasn't done.
  std::erase_if(swaps, [&](const std::string& name) {
    const bool goes = lowest_cleaned && *offset_of_file_name(name) >= *lowest_cleaned;
    if (goes) undone.push_back(name);
    return goes;
  });
  TRY(remove_names(undone));
  if (!undone.empty()) TRY(files_.sync_dir(how_.directory));  // before the .cleaned that tells what they are
  TRY(remove_names(doomed));
  if (!swaps.empty()) TRY(complete_swap(swaps));
  if (doomed.empty() && swaps.empty()) return {};
  TRY(files_.sync_dir(how_.directory));
  return list();
}

io::IoStatus LogLoader::remove_names(const std::vector<std::string>& names) {
  for (const std::string& name : names)
    if (const auto removed = files_.remove(path(name)); !removed && !not_found(removed)) return removed;
  return {};
}

// Removes the files of the segments that begin among the valid batches of a .log.swap.
io::IoStatus LogLoader::remove_replaced(const std::string& swap) {
  const Offset base = *offset_of_file_name(swap);
  TRY_ASSIGN(const auto file, files_.open(path(swap), io::OpenMode::kRead));
  TRY_ASSIGN(const int64_t size, file->size());
  TRY_ASSIGN(const ScanEnd scanned, scan_segment(*file, 0, size, {.base = base}, [](const ScannedBatch&) {}));
  const bool damaged = !scanned.problem.empty();
  warn("completing an interrupted compaction: " + swap +
       (damaged ? ", which is damaged: " + scanned.problem : ""));
  Offset end = std::max(scanned.next, base + 1);
  if (listed_.is_current()) {
    // The manifest may already list the merged segment. Then that also replaces segments of which no batch is left.
    const auto& listed = listed_.manifest().segments;
    const auto next = std::ranges::lower_bound(listed, end, {}, &ListedSegment::base);
    if (next != listed.end()) end = next->base;
    TRY(files_.sync_dir(how_.directory));  // the .swap must not lose its name again
    TRY(log_.manifest->apply([&](LogManifest& manifest) { manifest.merge({base, size}, end); }));
  }
  std::vector<std::string> replaced;
  for (const std::string& name : names_) {
    const auto offset = offset_of_file_name(name);
    // A snapshot stays true whatever happens to the records.
    if (!offset || name.ends_with(kSwapSuffix) || name.ends_with(kSnapshotSuffix)) continue;
    if (*offset < base || *offset >= end) continue;
    if (damaged && name == offset_file_name(*offset, kLogSuffix)) TRY(removed_.keep_segment(*offset));
    replaced.push_back(name);
  }
  for (const std::string& name : replaced) names_.erase(name);
  return remove_names(replaced);
}

// All new segments were written when the first got its .swap name; what they replace may still be there.
io::IoStatus LogLoader::complete_swap(const std::vector<std::string>& swaps) {
  for (const std::string& name : swaps)
    if (name.ends_with(std::string(kLogSuffix) + std::string(kSwapSuffix))) TRY(remove_replaced(name));
  TRY(files_.sync_dir(how_.directory));  // an old segment must not come back beside its replacement
  // A .log first: while it is .swap, indexes without that suffix count as the old ones.
  for (const bool logs : {true, false}) {
    for (const std::string& name : swaps) {
      const std::string plain = name.substr(0, name.size() - kSwapSuffix.size());
      if (plain.ends_with(kLogSuffix) == logs) TRY(files_.rename(path(name), path(plain)));
    }
    if (logs) TRY(files_.sync_dir(how_.directory));
  }
  return {};
}

io::IoStatus LogLoader::find_segments() {
  for (const std::string& name : names_) {
    const bool is_log = name.ends_with(kLogSuffix), is_snapshot = name.ends_with(kSnapshotSuffix);
    if (!is_log && !is_snapshot) continue;
    const auto offset = offset_of_file_name(name);
    if (!offset || name.size() != offset_file_name(*offset, is_log ? kLogSuffix : kSnapshotSuffix).size()) {
      warn(name + " is ignored: its name isn't an offset in 20 digits");
      continue;
    }
    if (is_snapshot) {
      log_.producers.add_snapshot(*offset);
      continue;
    }
    TRY_ASSIGN(const io::FileStatus status, files_.status(path(name)));
    auto segment = std::make_unique<Segment>(*offset);
    segment->size = status.size;
    segment->touched_ms = status.modified_ms;
    segment->created_ms = how_.now_ms;
    if (const ListedSegment* listed = listed_.manifest().find(*offset); listed && listed->size == status.size)
      segment->header_sum = listed->header_sum;
    if (!has(*segment, kTxnIndexSuffix)) segment->txn_entries = 0;
    log_.segments.add(std::move(segment));
  }
  return {};
}

io::IoStatus LogLoader::remove_orphans() {
  for (const std::string& name : std::set(names_)) {
    const auto offset = offset_of_file_name(name);
    const bool is_index = name.ends_with(kOffsetIndexSuffix) || name.ends_with(kTimeIndexSuffix) ||
                          name.ends_with(kTxnIndexSuffix);
    if (!offset || !is_index || names_.contains(offset_file_name(*offset, kLogSuffix))) continue;
    warn("deleting " + name + ": its segment is missing");
    if (const auto removed = files_.remove(path(name)); !removed && !not_found(removed)) return removed;
    names_.erase(name);  // an empty segment of that offset may follow
  }
  return {};
}

io::IoStatus LogLoader::read_epochs() {
  const auto text = files_.read_whole(path(kLeaderEpochFile));
  if (!text && text.error().kind != io::IoError::Kind::kNotFound) return std::unexpected(text.error());
  const auto entries =
      text ? parse_leader_epochs(*text) : fail(ErrorCode::kResourceNotFound, "the file is missing");
  if (entries)
    for (const EpochEntry& entry : *entries) log_.epochs.assign(entry.epoch, entry.start);
  // What the file holds is what was assigned; anything else is written with the next flush.
  if (entries && std::equal(entries->begin(), entries->end(), log_.epochs->entries().begin(),
                            log_.epochs->entries().end())) {
    log_.epochs.mark_written(log_.epochs.version());
    return {};
  }
  if (entries) return {};
  log_.epochs.clear();
  epochs_problem_ = entries.error().message;
  has_epochs_file_ = text.has_value();
  return {};
}

io::IoStatus LogLoader::rebuild_unread_epochs() {
  if (epochs_problem_.empty() || log_.segments.bytes() == 0) return {};
  // The first flush writes the file, so a log that crashed before that has none.
  const bool never_flushed = !plan_.trusts_files && plan_.recovery_point.value_or(Offset(0)) == Offset(0);
  if (has_epochs_file_ || !never_flushed)
    warn(std::string(kLeaderEpochFile) + " is rebuilt from the records: " + epochs_problem_);
  // An unclean stop scans the last segments anyway; the ones before are read for their epochs alone.
  const size_t scanned = plan_.trusts_files ? log_.segments.count()
                                            : log_.segments.floor(plan_.recovery_point.value_or(Offset(0)));
  return rebuild_epochs(scanned);
}

void LogLoader::take_epoch(const BatchFrame& frame) {
  // Single batches with epochs above those before and after them are damaged. In the history, they would hide all later epochs.
  const auto entries = log_.epochs->entries();
  const auto above = std::ranges::upper_bound(entries, frame.leader_epoch, {}, &EpochEntry::epoch);
  if (frame.leader_epoch.value >= 0 && above != entries.end() && entries.end() - above <= lone_epochs_) {
    const Offset first = above->start;
    for (auto entry = above; entry != entries.end(); ++entry) log_.damage.suspect(entry->start);
    log_.epochs.truncate_from_end(first);
    log_.epochs.assign(frame.leader_epoch, first);
  }
  const auto latest = log_.epochs->latest();
  const bool begins = !latest || frame.leader_epoch > latest->epoch;
  if (begins) log_.epochs.assign(frame.leader_epoch, frame.base_offset);
  lone_epochs_ = begins || latest->start == frame.base_offset ? lone_epochs_ + 1 : 0;
}

io::IoStatus LogLoader::rebuild_epochs(size_t segments) {
  for (size_t i = 0; i < segments; ++i) {
    const Segment& segment = log_.segments[i];
    TRY_ASSIGN(const auto file, files_.open(segment.path(how_.directory, kLogSuffix), io::OpenMode::kRead));
    const LeaderEpoch before = log_.epochs->empty() ? kNoLeaderEpoch : log_.epochs->latest()->epoch;
    SegmentWalk walk({.base = segment.base, .epochs_end = Offset(0), .epoch_before = before}, 0, segment.size,
                     {.on_batch = [&](const ScannedBatch& batch) { take_epoch(batch.frame); }});
    TRY(walk.run(file.get()));
  }
  return {};
}

io::IoStatus LogLoader::start_empty(Offset at) {
  auto segment = std::make_unique<Segment>(at);
  TRY(files_.open(segment->path(how_.directory, kLogSuffix), io::OpenMode::kTruncate));
  names_.insert(offset_file_name(at, kLogSuffix));
  segment->touched_ms = how_.now_ms;
  segment->txn_entries = 0;
  segment->header_sum = HeaderSum();
  log_.segments.add(std::move(segment));
  // Durable from the first: were a later segment's name to survive without it, the log would seem to begin there.
  return files_.sync_dir(how_.directory);
}

io::IoStatus LogLoader::remove_stray_snapshots() {
  const std::vector<Offset>& snapshots = log_.producers.snapshots();
  TRY(log_.producers.remove_snapshots_above(log_.segments.end()));
  bool any = false;
  for (size_t i = 0; i < snapshots.size();) {
    const Offset offset = snapshots[i];
    const bool at_base = log_.segments[log_.segments.floor(offset)].base == offset;
    if (at_base || i + 1 == snapshots.size()) {  // the last one is of a clean stop, or the best there is
      ++i;
      continue;
    }
    TRY(log_.producers.remove_snapshot(offset));
    any = true;
  }
  return any ? files_.sync_dir(how_.directory) : io::IoStatus{};
}

io::IoStatus LogLoader::finish() {
  LogParts& log = log_;
  Offset log_start = plan_.log_start;
  if (log_start > log.segments.end() && plan_.trusts_files && plan_.is_imported) {
    // After a clean stop that can't be: the checkpoint is wrong, not the records.
    warn("the checkpointed log start " + std::to_string(log_start.value) +
         " is ignored: it is beyond log end " + std::to_string(log.segments.end().value));
    log_start = Offset(0);
  } else if (log_start > log.segments.end()) {
    // Records that were deleted on request are gone for good, and so are their offsets, whatever else was lost.
    warn("log start " + std::to_string(log_start.value) + " is beyond the last record, " +
         std::to_string(log.segments.end().value - 1) + ": the log restarts empty at that offset");
    TRY(log.segments.remove_from(0, &removed_));
    TRY(start_empty(log_start));
    log.segments.active().growing = std::make_unique<GrowingIndexes>();
    log.segments.set_end(log_start);
    log.epochs.clear();
    log.producers.state().clear();
    TRY(log.producers.remove_snapshots_above(Offset(-1)));
  }
  log.segments.set_local_start(std::max(log.segments.front().base,
                                        std::min(listed_.manifest().state.local_start, log.segments.end())));
  // Without a checkpoint, the epochs show where the remote part begins, unless they were rebuilt from the local segments.
  if (const auto first = log.epochs->earliest();
      plan_.is_imported && log_start == Offset(0) && first && first->start < log.segments.local_start())
    log_start = first->start;
  const bool has_remote_part = log.options.tiered() || (log.options.may_be_remote() && !plan_.is_imported);
  log.segments.set_log_start(has_remote_part ? log_start : std::max(log_start, log.segments.local_start()));
  const Offset checkpoint =
      plan_.trusts_files ? log.segments.end() : plan_.recovery_point.value_or(Offset(0));
  log.durable.recovery_point = std::min(checkpoint, log.segments.end());
  if (!plan_.trusts_files) ++log.durable.segment_names;  // the last process may not have synced them
  if (log.options.cleanup_compact) log.durable.gap_before = log.segments.active().base;
  if (log.segments.cleaned_to())
    log.segments.set_cleaned_to(
        std::min(*log.segments.cleaned_to(), log.segments.end()));  // what comes next is dirty
  log.epochs.truncate_from_end(log.segments.end());
  if (plan_.is_imported) TRY(check_last_epochs());
  TRY(complete_epochs());
  log.epochs.truncate_from_start(log.segments.log_start());
  return {};
}

// The file has no checksum, and may be an old copy. A leader would then see a divergence below the high watermark. A single batch
// that contradicts the file may be damaged itself.
io::IoStatus LogLoader::check_last_epochs() {
  LogParts& log = log_;
  Offset end = log.segments.end();
  const LeaderEpochs stored = stored_epochs_.empty() ? *log.epochs : stored_epochs_;
  // Recovery has added an epoch, which may have begun before the segments that it scanned.
  const bool lags = manifest_lost_ && !stored.empty() && !log.epochs->empty() &&
                    log.epochs->latest()->epoch > stored.latest()->epoch;
  for (int contradicting = 0; !lags && contradicting < 2; ++contradicting) {
    if (end <= log.segments.local_start()) return {};
    const Offset last = end - int64_t{1};
    const size_t index = log.segments.floor(last);
    SegmentView view = log.segments.view_of(index);
    view.stem = log.segments[index].path(how_.directory, "");
    SegmentSearch search(&files_, view, SegmentSearch::Waiting::kAllowed);
    const auto at = search.locate(last);
    if (!at && !at.error().corrupt) return std::unexpected(at.error().error.value_or(io::IoError{}));
    if (!at || !*at) return {};
    const auto batch = search.frame_at((*at)->position);
    if (!batch && !batch.error().corrupt) return std::unexpected(batch.error().error.value_or(io::IoError{}));
    if (!batch || !*batch || (*batch)->leader_epoch.value < 0) return {};
    const LeaderEpoch epoch = (*batch)->leader_epoch;
    if (log.epochs->epoch_for_offset((*batch)->last_offset).value_or(epoch) == epoch) return {};
    end = std::min(last, (*batch)->base_offset);
  }
  warn(std::string(kLeaderEpochFile) + " is rebuilt from the records: the last batches have other epochs");
  log.epochs.truncate_from_end(log.options.tiered() ? log.segments.front().base : Offset(0));
  TRY(rebuild_epochs(log.segments.count()));
  // Then only the remote tier knows where the first local epoch began.
  if (const Offset first = log.segments.front().base;
      log.options.tiered() && log.epochs->epoch_for_offset(first) != stored.epoch_for_offset(first))
    log.epochs.truncate_from_start(first);
  return {};
}

// The file may have forgotten the epochs of records that a later log start had deleted, before a crash took that back.
io::IoStatus LogLoader::complete_epochs() {
  LogParts& log = log_;
  if (log.epochs->epoch_for_offset(log.segments.local_start()) ||
      log.segments.local_start() == log.segments.end())
    return {};
  if (log.damage.contains(log.segments.local_start())) return {};  // the repair brings those epochs
  for (size_t i = log.segments.floor(log.segments.log_start()); i < log.segments.count(); ++i) {
    if (log.segments[i].size == 0) continue;
    SegmentView view = log.segments.view_of(i);
    view.stem = log.segments[i].path(how_.directory, "");
    const auto first = SegmentSearch(&files_, view, SegmentSearch::Waiting::kAllowed).frame_at(0);
    if (!first && !first.error().corrupt) return std::unexpected(first.error().error.value_or(io::IoError{}));
    if (!first || (*first)->leader_epoch.value < 0) return {};           // of a format without epochs
    if (log.epochs->epoch_for_offset((*first)->base_offset)) return {};  // only a gap lies before the history
    break;
  }
  const LeaderEpochs listed = !plan_.is_imported ? *log.epochs : LeaderEpochs();
  log.epochs.clear();
  TRY(rebuild_epochs(log.segments.count()));
  if (!listed.empty()) log.epochs.truncate_from_end(listed.earliest()->start);
  for (const EpochEntry& entry : listed.entries()) log.epochs.assign(entry.epoch, entry.start);
  return {};
}

}  // namespace moldau
