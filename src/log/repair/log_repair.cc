#include "log/repair/log_repair.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "io/bad_blocks.h"
#include "log/damage/lost_markers.h"
#include "log/parts/log_examiner.h"
#include "log/removed/removed_batches.h"
#include "log/repair/segment_splice.h"
#include "log/segment/segment.h"
#include "log/state/producer_snapshot.h"
#include "log/walk/index_build.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

// Null if a fetched batch fits into the rest of the range, from `next` on, and between these leader epochs.
const char* why_misplaced(const BatchFrame& frame, const DamagedRange& range, Offset next, LeaderEpoch lowest,
                          std::optional<LeaderEpoch> highest) {
  if (frame.base_offset < next || frame.last_offset >= range.end ||
      frame.last_offset - range.segment > INT32_MAX)
    return "a batch overlaps its neighbour";
  const bool is_outside = frame.leader_epoch < lowest || (highest && frame.leader_epoch > *highest);
  return frame.leader_epoch != kNoLeaderEpoch && is_outside ? "a leader epoch contradicts this log" : nullptr;
}

}  // namespace

// One call of the functions below. It changes only closed and flushed segments. What a step will make stale is stored in the
// manifest before that step, and cleared after it has been rebuilt.
class LogRepair {
 public:
  LogRepair(LogParts& log, WallMs now_ms) : log_(log), damage_(log.damage), now_ms_(now_ms) {
    ASSERT(log.is_detached_and_idle(), "a repair needs the log detached and idle");
  }

  Status replace(Offset first, Offset end, Bytes batches);
  Status skip(Offset first, Offset end);
  Status restore_first_snapshot(Offset base, std::string_view snapshot);
  Status accept_headers(Offset base);
  Status finish();

 private:
  struct Patch {  // everything that the log will hold in [first, end), which lies in one range
    Offset first, end;
    Bytes batches;
    std::vector<EpochEntry> epochs;
    bool transactional = false;
    bool fetched = false;

    void add(const NextBatch& batch, const BatchFrame& frame) {  // it follows `batches` in memory
      if (frame.leader_epoch != kNoLeaderEpoch) epochs.push_back({frame.leader_epoch, frame.base_offset});
      first = std::min(first, frame.base_offset), end = std::max(end, frame.next_offset());
      batches = Bytes(batches.empty() ? batch.bytes.data() : batches.data(), batches.size() + batch.size);
      if (frame.magic == kMagic2 && batch.header().is_transactional()) transactional = true;
    }
  };

  std::optional<DamagedRange> next_range(Offset first, Offset end) const;
  Result<Patch> select(const DamagedRange& range, Offset first, Offset end, Bytes batches) const;
  Status prepare();
  Status flush();
  Status remove_range(const DamagedRange& range);
  Status checked(const io::IoStatus& done);
  Status apply(const DamagedRange& range, const Patch& patch);
  void mark_stale(const DamagedRange& range, const Patch& patch, bool exact);
  void amend_epochs(const Patch& patch);
  io::IoStatus swap_in(const DamagedRange& range, const Patch& patch, const SegmentSplice& splice);
  void unlist_aborts(size_t index, const Patch& patch);
  io::IoStatus write_transactions(Segment& segment, const std::vector<TxnEntry>& entries);
  io::IoStatus relist(const ListedSegment& segment);
  io::IoStatus keep_aside(const DamagedRange& range);
  io::IoStatus find_markers(const DamagedRange& range, std::map<Offset, LostMarkers::Marker>& markers);
  Result<std::map<Offset, LostMarkers::Marker>> lost_markers(const DamagedRange& range);
  std::string marker_batch(Offset offset, const LostMarkers::Marker& marker) const;
  LeaderEpoch epoch_at(Offset offset) const {
    return log_.epochs->epoch_for_offset(offset).value_or(kNoLeaderEpoch);
  }
  io::IoStatus rebuild_lookups(size_t index);
  io::IoStatus rebuild_transactions(size_t index);
  io::IoStatus forget_deleted_transactions();
  io::IoStatus rebuild_state(const StaleProducerState& stale);
  io::IoStatus drop_compacted_transactions();
  std::string path(Offset base, std::string_view suffix) const { return log_.files.path(base, suffix); }

  LogParts& log_;
  LogDamage& damage_;
  WallMs now_ms_;
};

Status LogRepair::checked(const io::IoStatus& done) {
  if (done) return {};
  return log_.files.storage_error("repair the log", done.error(), !may_heal(done.error()));
}

Status LogRepair::flush() {
  auto work = LogFlusher(log_).prepare_flush(log_.segments.end());
  if (!work) return log_.files.usable();
  work->run();
  return LogFlusher(log_).complete_flush(std::move(work));
}

Status LogRepair::prepare() {
  TRY(log_.files.usable());
  const Offset active = log_.segments.active().base;
  const bool affects_active = !damage_.in_segment(active).empty() || damage_.bad_indexes().contains(active) ||
                              (damage_.can_rebuild_producer_state() &&
                               (damage_.stale_producer_state()->end > active || !log_.segments.cleaned_to()));
  if (affects_active && log_.segments.end() > active) TRY(begin_segment(log_, log_.segments.end(), now_ms_));
  return flush();
}

std::optional<DamagedRange> LogRepair::next_range(Offset first, Offset end) const {
  for (const DamagedRange& range : damage_.ranges())
    if (std::max(range.first, first) < std::min(range.end, end)) return range;
  return std::nullopt;
}

// ---- replacing

Result<LogRepair::Patch> LogRepair::select(const DamagedRange& range, Offset first, Offset end,
                                           Bytes batches) const {
  Patch patch{.first = first <= log_.segments.log_start() ? range.first : std::max(first, range.first),
              .end = std::min(end, range.end),
              .fetched = true};
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("{}: the copy of offsets {} to {} cannot be used: {}", log_.files.name(),
                            patch.first.value, patch.end.value - 1, why));
  };
  LeaderEpoch epoch = log_.epochs->epoch_for_offset(range.first - 1).value_or(kNoLeaderEpoch);
  // A history that was computed without the range may lack the last epoch.
  const bool open_ended = damage_.stale_producer_state() && range.end == log_.segments.end();
  const auto highest = open_ended ? std::nullopt : log_.epochs->epoch_for_offset(range.end);
  BatchWalk walk(batches, CrcCheck::kTrust);
  for (Offset next = range.first; next < patch.end;) {
    const NextBatch batch = walk.next();
    if (batch.what == BatchFound::kEnd || batch.what == BatchFound::kTruncated) break;
    const auto frame = batch.whole() ? parse_batch_frame(batch.bytes) : std::nullopt;
    if (!frame) return refuse("it has bytes that are no batch");
    if (frame->base_offset >= patch.end) break;
    if (is_planted(PlantedBug::kRepairTakesOneBatch) && !patch.batches.empty()) break;
    if (!stored_crc_matches(batch.bytes)) return refuse("a checksum is wrong");
    if (frame->last_offset < patch.first && patch.batches.empty()) continue;
    if (const char* why = why_misplaced(*frame, range, next, epoch, highest)) return refuse(why);
    patch.add(batch, *frame);
    next = frame->next_offset();
    epoch = std::max(epoch, frame->leader_epoch);
  }
  return patch;
}

Status LogRepair::replace(Offset first, Offset end, Bytes batches) {
  TRY(prepare());
  while (const auto range = next_range(first, end)) {
    TRY_ASSIGN(const Patch patch, select(*range, first, end, batches));
    TRY(apply(*range, patch));
    first = patch.end;
  }
  return finish();
}

// The history follows the batches: it may have been computed without them, or be damaged itself.
void LogRepair::amend_epochs(const Patch& patch) {
  LeaderEpochs epochs = *log_.epochs;
  if (std::ranges::all_of(patch.epochs, [&](const EpochEntry& e) {
        return e.start < log_.segments.log_start() || epochs.epoch_for_offset(e.start) == e.epoch;
      }))
    return;
  const auto add = [&](LeaderEpoch epoch, Offset start) {
    if (epochs.empty() || epoch > epochs.latest()->epoch) epochs.assign(epoch, start);
  };
  epochs.truncate_from_end(patch.epochs.front().start);
  for (const EpochEntry& entry : patch.epochs) add(entry.epoch, entry.start);
  for (const EpochEntry& entry : log_.epochs->entries()) add(entry.epoch, std::max(entry.start, patch.end));
  epochs.truncate_from_start(log_.segments.log_start());
  log_.epochs.replace(std::move(epochs));
}

// `exact`: the batches are those that were there before.
void LogRepair::mark_stale(const DamagedRange& range, const Patch& patch, bool exact) {
  const bool was_stale =
      damage_.stale_producer_state() && damage_.stale_producer_state()->covers(range.segment);
  damage_.set_bad_indexes(range.segment, true);  // its timestamps may have been read from the damaged bytes
  if (exact && !was_stale) return;
  const bool may_differ = !patch.fetched || log_.options.cleanup_compact || log_.segments.cleaned_to();
  if (patch.transactional && (was_stale || may_differ))
    damage_.add_stale_producer_state({range.segment, log_.segments.end_of(log_.segments.floor(range.segment)),
                                      patch.fetched ? patch.first : kBeyondAnyOffset});
  // Without ever compacting, this log may have copied compacted batches, and now get aborted ones back.
  if (!exact && patch.fetched && !log_.segments.cleaned_to() && patch.first == range.first &&
      patch.end == range.end)
    damage_.add_stale_producer_state({range.segment, log_.segments.end_of(log_.segments.floor(range.segment)),
                                      patch.transactional ? patch.first : kBeyondAnyOffset});
  // The other replica may have compacted less. Its old values must go before this log's tombstones do.
  if (!exact && patch.fetched && log_.segments.cleaned_to() && patch.first < *log_.segments.cleaned_to()) {
    log_.segments.set_cleaned_to(std::max(patch.first, log_.segments.log_start()));
    damage_.set_dirty_from(*log_.segments.cleaned_to());
  }
}

Status LogRepair::apply(const DamagedRange& range, const Patch& patch) {
  const size_t index = log_.segments.floor(range.segment);
  SegmentSplice splice{range.begin_byte, range.end_byte, log_.segments[index].size, patch.batches};
  // Damaged bytes stay as room for the rest of the range.
  if (patch.end < range.end)
    splice.end = std::min(splice.end, splice.begin + std::ssize(patch.batches));
  else if (patch.first > range.first)
    splice.begin = std::max(splice.begin, splice.end - std::ssize(patch.batches));
  if (splice.size + splice.growth() > INT32_MAX)
    return fail(ErrorCode::kRecordListTooLarge,
                log_.files.name() + ": the repaired segment would exceed 2 GiB");
  const bool exact = patch.fetched && patch.first == range.first && patch.end == range.end &&
                     splice.growth() == 0 && !patch.batches.empty();
  mark_stale(range, patch, exact);
  amend_epochs(patch);
  TRY(flush());
  if (!exact || range.reason == kWrongHeaderSum) {
    log_.segments[index].header_sum.reset();
    TRY(checked(relist({range.segment, splice.growth() == 0 ? splice.size : kUnknownSize})));
  }
  TRY(checked(swap_in(range, patch, splice)));
  TRY(checked(relist(log_.segments.listed(index))));
  return splice.in_place() ? Status() : checked(rebuild_lookups(index));
}

// An abort that stays listed without its marker would also cover the producer's later transactions.
void LogRepair::unlist_aborts(size_t index, const Patch& patch) {
  Segment& segment = log_.segments[index];
  if (segment.aborted.sum() == 0) return;
  const auto is_gone = [&](const TxnEntry& entry) {
    return entry.txn.last_offset >= patch.first && entry.txn.last_offset < patch.end;
  };
  auto entries = read_txn_index(log_.files.disk(), LogExaminer::view(log_, index));
  const bool is_intact = entries && AbortedBounds::of(*entries).sum() == segment.aborted.sum();
  if (!is_intact || (std::erase_if(*entries, is_gone) > 0 && !write_transactions(segment, *entries)))
    damage_.add_stale_producer_state({segment.base, log_.segments.end_of(index), Offset(0)});
}

io::IoStatus LogRepair::write_transactions(Segment& segment, const std::vector<TxnEntry>& entries) {
  segment.files.reset();
  segment.revision = log_.segments.next_layout();
  if (!entries.empty()) {
    TRY(log_.files.disk().replace(path(segment.base, kTxnIndexSuffix), as_bytes(bytes_of_entries(entries))));
  } else {
    TRY(log_.files.disk().remove_all(path(segment.base, kTxnIndexSuffix)));
  }
  segment.txn_entries = static_cast<int32_t>(entries.size());
  segment.aborted = AbortedBounds::of(entries);
  return {};
}

io::IoStatus LogRepair::relist(const ListedSegment& segment) {
  return log_.manifest->apply([&](LogManifest& manifest) { manifest.merge(segment, segment.base + 1); });
}

io::IoStatus LogRepair::swap_in(const DamagedRange& range, const Patch& patch, const SegmentSplice& splice) {
  Segment& segment = log_.segments[log_.segments.floor(range.segment)];
  segment.files.reset();
  segment.revision = log_.segments.next_layout();
  if (!splice.in_place()) {  // Kafka would trust the old positions
    segment.offset_entries = 0;
    TRY(log_.files.disk().remove_all(path(segment.base, kOffsetIndexSuffix)));
    TRY(log_.files.disk().sync_dir(log_.files.directory()));
  }
  TRY(splice_segment(log_.files.disk(), path(segment.base, kLogSuffix), splice,
                     damage_.in_segment(segment.base)));
  (void)log_.files.disk().set_modified(path(segment.base, kLogSuffix), segment.touched_ms);
  log_.segments.resize(segment, segment.size + splice.growth());
  segment.unsynced_from = INT64_MAX;

  std::vector<DamagedRange> left;
  int64_t shift = 0;
  for (const DamagedRange& old : damage_.in_segment(segment.base)) {
    const auto keep = [&](Offset first, Offset end, int64_t begin_byte, int64_t end_byte) {
      left.push_back({first, end, old.segment, begin_byte + shift, end_byte + shift, old.reason});
    };
    if (old != range) {
      keep(old.first, old.end, old.begin_byte, old.end_byte);
      continue;
    }
    if (patch.first > old.first) keep(old.first, patch.first, old.begin_byte, splice.begin);
    shift = splice.growth();
    if (patch.end < old.end) keep(patch.end, old.end, splice.end, old.end_byte);
  }
  damage_.set_ranges(segment.base, left);
  if (!patch.transactional) unlist_aborts(log_.segments.floor(segment.base), patch);
  return log_.files.disk().sync_dir(log_.files.directory());
}

Status LogRepair::accept_headers(Offset base) {
  TRY(prepare());
  const size_t index = log_.segments.floor(base);
  log_.segments[index].header_sum.reset();
  TRY(checked(relist(log_.segments.listed(index))));
  damage_.set_ranges(base, {});
  damage_.set_bad_indexes(base, true);
  return finish();
}

// ---- skipping

io::IoStatus LogRepair::keep_aside(const DamagedRange& range) {
  TRY_ASSIGN(const auto from, open_if_present(log_.files.disk(), path(range.segment, kLogSuffix)));
  if (!from || range.begin_byte == range.end_byte) return {};
  TRY_ASSIGN(const std::string kept,
             RemovedBatches(log_.files.disk(), log_.files.logger(), log_.files.directory(), now_ms_)
                 .kept_path(range.segment, fmt::format("skipped{}", range.first.value)));
  TRY_ASSIGN(const auto to, log_.files.disk().open(kept, io::OpenMode::kTruncate));
  io::IoStatus copied = copy_file_part(*from, range.begin_byte, range.end_byte, *to, 0, {&range, 1});
  if (!copied) (void)log_.files.disk().remove(kept);
  TRY(copied);
  TRY(to->sync());
  log_.files.logger().warn(
      "log", fmt::format("keeping the damaged bytes in {} for {} days", kept, kRemovedBatchesDays));
  return log_.files.disk().sync_dir(log_.files.directory());
}

// Overwrites the log's producer state.
io::IoStatus LogRepair::find_markers(const DamagedRange& range,
                                     std::map<Offset, LostMarkers::Marker>& markers) {
  const size_t index = log_.segments.floor(range.segment);
  TRY(reload_producers(log_, range.first, now_ms_));
  LostMarkers lost(range, log_.producers.state());
  if (lost.empty()) return {};
  TRY(LogExaminer(log_).walk(index, {.on_batch = [&](const ScannedBatch& batch) {
                               if (batch.frame.base_offset >= range.end) lost.add_later(batch);
                             }}));
  LostMarkers::Evidence evidence;
  TRY_ASSIGN(evidence.aborted, read_txn_index(log_.files.disk(), LogExaminer::view(log_, index)));
  if (AbortedBounds::of(evidence.aborted).sum() != log_.segments[index].aborted.sum()) {
    evidence.aborted.clear();
    damage_.add_stale_producer_state({range.segment, log_.segments.end_of(index), Offset(0)});
  }
  TRY(reload_producers(log_, log_.segments.end_of(index), now_ms_));
  const auto& stale = damage_.stale_producer_state();
  if (!stale || !stale->covers(range.segment) || stale->transactions == kBeyondAnyOffset)
    evidence.at_segment_end = &log_.producers.state();
  std::array<uint8_t, kMarkerBatchBytes> bytes{};
  TRY_ASSIGN(const auto file, open_if_present(log_.files.disk(), path(range.segment, kLogSuffix)));
  if (file) TRY(io::read_past_bad_blocks(*file, range.begin_byte, bytes));
  evidence.damaged = bytes;
  markers = lost.decide(evidence);
  return {};
}

Result<std::map<Offset, LostMarkers::Marker>> LogRepair::lost_markers(const DamagedRange& range) {
  std::map<Offset, LostMarkers::Marker> markers;
  ProducerState live = log_.producers.state();
  const io::IoStatus found = find_markers(range, markers);
  log_.producers.state() = std::move(live);
  TRY(checked(found));
  return markers;
}

std::string LogRepair::marker_batch(Offset offset, const LostMarkers::Marker& marker) const {
  const WallMs written_ms = log_.segments[log_.segments.floor(offset)].touched_ms;
  return build_end_transaction({offset, epoch_at(offset), written_ms, marker.producer, marker.epoch},
                               marker.outcome);
}

// Below the log start offset, a marker decides only deleted records. Without it, its transaction would stay open.
Status LogRepair::remove_range(const DamagedRange& range) {
  std::string batches;
  if (range.first < range.end && damage_.stale_producer_state() &&
      damage_.stale_producer_state()->transactions < range.end) {
    TRY_ASSIGN(const auto markers, lost_markers(range));
    if (next_range(range.first, range.end) != range) return {};  // the search has found more damage
    for (const auto& [offset, marker] : markers) batches += marker_batch(offset, marker);
  }
  return apply(range, {.first = range.first,
                       .end = range.end,
                       .batches = as_bytes(batches),
                       .transactional = !batches.empty()});
}

Status LogRepair::skip(Offset first, Offset end) {
  TRY(prepare());
  while (const auto range = next_range(first, end)) {
    const std::string file = path(range->segment, kLogSuffix);
    if (const auto found = log_.files.disk().status(file);
        range->begin_byte == range->end_byte && found &&
        found->size > log_.segments[log_.segments.floor(range->segment)].size)
      return fail(ErrorCode::kPolicyViolation,
                  file + " has grown since it was loaded. Restart the broker to use it");
    DamagedRange part = *range;
    if (first > log_.segments.log_start()) part.first = std::max(first, part.first);
    part.end = std::min(end, part.end);
    TRY_ASSIGN(const auto markers, lost_markers(part));
    if (next_range(first, end) != range) continue;  // the search has found more damage

    std::string batches;
    for (const auto& [offset, marker] : markers) {
      batches += marker_batch(offset, marker);
      if (!marker.guessed) continue;
      damage_.add_stale_producer_state({.from = part.segment});
      log_.files.logger().warn(
          "log",
          fmt::format("{}: nothing shows how the transaction of producer {} ended; aborting it at offset {}",
                      log_.files.name(), marker.producer.value, offset.value));
    }
    // Consumers and followers need a batch to move past the range. It has one offset, so that no follower's log ends inside it.
    const Offset last = std::min(part.end - 1, part.segment + INT32_MAX);
    if (!markers.contains(last) && last >= part.first)
      batches += empty_batch({.base_offset = last, .leader_epoch = epoch_at(last)}, last, -1);
    const int64_t needed = log_.segments[log_.segments.floor(part.segment)].size;
    if (const auto space = log_.files.disk().space(log_.files.directory());
        space && space->usable_bytes < needed)
      return fail(
          ErrorCode::kKafkaStorageError,
          fmt::format("{}: a skip copies the segment, and needs {} free bytes", log_.files.name(), needed));
    TRY(checked(keep_aside(part)));
    TRY(apply(*range, {.first = part.first,
                       .end = part.end,
                       .batches = as_bytes(batches),
                       .transactional = !markers.empty()}));
    log_.files.logger().warn("log", fmt::format("{}: skipped the damaged offsets {} to {}", log_.files.name(),
                                                part.first.value, part.end.value - 1));
    first = part.end;
  }
  return finish();
}

// ---- rebuilding

io::IoStatus LogRepair::rebuild_lookups(size_t index) {
  Segment& segment = log_.segments[index];
  IndexBuild built;
  TRY(LogExaminer(log_).walk(index, {.on_batch = [&](const ScannedBatch& batch) {
                               built.note(batch.frame, batch.position, segment.base,
                                          log_.options.index_interval_bytes);
                             }}));
  built.note_time(segment.base);
  segment.files.reset();
  segment.revision = log_.segments.next_layout();
  segment.offset_entries = segment.time_entries = 0;
  TRY(log_.files.disk().replace(path(segment.base, kTimeIndexSuffix),
                                as_bytes(bytes_of_entries(built.times))));
  TRY(log_.files.disk().replace(path(segment.base, kOffsetIndexSuffix),
                                as_bytes(bytes_of_entries(built.offsets))));
  segment.offset_entries = static_cast<int32_t>(built.offsets.size());
  segment.time_entries = static_cast<int32_t>(built.times.size());
  if (!damage_.in_segment(segment.base).empty()) return {};
  segment.max_timestamp_known = segment.first_timestamp_known = true;
  segment.max_timestamp = built.max_timestamp, segment.max_timestamp_offset = built.max_timestamp_offset;
  segment.first_timestamp = built.first_timestamp;
  if (!segment.header_sum) segment.header_sum = built.header_sum, log_.durable.has_new_sums = true;
  damage_.set_bad_indexes(segment.base, false);
  return {};
}

// Replays the segment into the log's producer state. If that finds new damage, the old index stays.
io::IoStatus LogRepair::rebuild_transactions(size_t index) {
  Segment& segment = log_.segments[index];
  std::vector<AbortedTransaction> aborted;
  TRY(LogExaminer(log_).walk(index, {.on_batch = [&](const ScannedBatch& batch) {
                               log_.producers.replay(batch, now_ms_, &aborted);
                             }}));
  if (!damage_.can_rebuild_producer_state()) return {};
  std::vector<TxnEntry> entries;
  entries.reserve(aborted.size());
  for (const AbortedTransaction& txn : aborted) entries.push_back({txn});
  TRY(write_transactions(segment, entries));
  return relist(log_.segments.listed(index));
}

// The producer state is that of the first segment's base offset, and may have missed markers in a deleted segment.
// A transaction that goes on opens again with its next batch.
io::IoStatus LogRepair::forget_deleted_transactions() {
  ProducerState& state = log_.producers.state();
  if (!state.first_undecided()) return {};
  const ProducerState stale = state;
  state.clear();
  for (auto [id, entry] : stale.entries()) {
    entry.transaction_start = Offset(-1);
    state.restore(id, entry, now_ms_);
  }
  return log_.producers.write_snapshot(log_.segments.front().base, format_producer_snapshot(state));
}

// Leaves the log's producer state as of the last segment that it has replayed.
io::IoStatus LogRepair::rebuild_state(const StaleProducerState& stale) {
  size_t index = log_.segments.floor(stale.from);
  TRY(reload_producers(log_, log_.segments[index].base, now_ms_));
  if (const Offset first = log_.segments.front().base;
      stale.from < first && first <= log_.segments.log_start() && stale.end == kBeyondAnyOffset)
    TRY(forget_deleted_transactions());
  for (; index + 1 < log_.segments.count(); ++index) {
    if (log_.segments[index].base >= stale.end) {
      // An aborted transaction is listed in the segment of its marker. A log that has compacted takes no aborted records.
      if (log_.segments.cleaned_to() ||
          log_.producers.state().first_undecided().value_or(stale.end) >= stale.end)
        break;
      damage_.add_stale_producer_state({stale.from, log_.segments.end_of(index)});
    }
    TRY(rebuild_transactions(index));
    if (!damage_.can_rebuild_producer_state()) return {};
    if (stale.end != kBeyondAnyOffset) continue;
    const Offset base = log_.segments[index].base, end = log_.segments.end_of(index);
    const std::vector<Offset>& snapshots = log_.producers.snapshots();
    for (const Offset inside :
         std::vector(std::ranges::upper_bound(snapshots, base), std::ranges::lower_bound(snapshots, end)))
      TRY(log_.producers.remove_snapshot(inside));
    TRY(log_.producers.write_snapshot(end, format_producer_snapshot(log_.producers.state())));
  }
  TRY(log_.files.disk().sync_dir(log_.files.directory()));
  if (damage_.can_rebuild_producer_state()) damage_.clear_stale_producer_state();
  return {};
}

// A rebuild may have begun with an old snapshot: see reload_producers().
io::IoStatus LogRepair::drop_compacted_transactions() {
  if (!log_.producers.state().first_undecided() || !log_.segments.cleaned_to()) return {};
  ProducerState live = log_.producers.state();
  io::IoStatus reloaded = reload_producers(log_, log_.segments.end(), now_ms_);
  if (reloaded && !damage_.stale_producer_state())
    reloaded =
        log_.producers.write_snapshot(log_.segments.end(), format_producer_snapshot(log_.producers.state()));
  if (reloaded) return {};
  log_.producers.state() = std::move(live);
  damage_.add_stale_producer_state({.from = log_.segments.active().base});  // for another try
  return reloaded;
}

Status LogRepair::restore_first_snapshot(Offset base, std::string_view snapshot) {
  if (!damage_.lacks_first_snapshot() || log_.segments.front().base != base) return {};
  TRY(prepare());
  // In a restored topic, the sequences are another cluster's, and would make new batches pass for duplicates. Nothing shows
  // where such a topic was restored, so only producers that may still retry keep theirs.
  constexpr int64_t kLongerThanRetriesMs = 600'000;
  TRY_ASSIGN(const auto entries, parse_producer_snapshot(as_bytes(snapshot)));
  ProducerState open;
  for (SnapshotEntry entry : entries) {
    const ProducerBatch* last = entry.state.last_batch();
    const bool may_retry = last && last->timestamp > now_ms_ - kLongerThanRetriesMs;
    if (!may_retry) entry.state.batch_count = 0;
    if (may_retry || entry.state.in_transaction()) open.restore(entry.id, entry.state, now_ms_);
  }
  TRY(checked(log_.producers.write_snapshot(base, format_producer_snapshot(open))));
  damage_.set_lacks_first_snapshot(false);
  return finish();
}

Status LogRepair::finish() {
  for (;;) {
    TRY(prepare());
    const auto ranges = damage_.ranges();
    const auto stray =
        std::ranges::find_if(ranges, [&](const DamagedRange& range) { return damage_.hides_nothing(range); });
    if (stray == ranges.end()) break;
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): apply() replaces the ranges
    const DamagedRange range = *stray;
    TRY(remove_range(range));
  }
  for (const Offset base : std::set<Offset>(damage_.bad_indexes())) {
    const size_t index = log_.segments.floor(base);
    if (log_.segments[index].base != base || index + 1 == log_.segments.count())
      damage_.set_bad_indexes(base, false);  // it is gone, or empty
    else if (damage_.in_segment(base).empty())
      TRY(checked(rebuild_lookups(index)));
  }
  if (damage_.can_rebuild_producer_state()) {
    const StaleProducerState stale = *damage_.stale_producer_state();
    ProducerState live = log_.producers.state();
    const io::IoStatus rebuilt = rebuild_state(stale);
    if (damage_.stale_producer_state() || stale.end != kBeyondAnyOffset)
      log_.producers.state() = std::move(live);
    TRY(checked(rebuilt));
    if (!damage_.stale_producer_state() && stale.end == kBeyondAnyOffset)
      TRY(checked(drop_compacted_transactions()));
  }
  log_.check_invariants();
  return flush();
}

Status replace_damaged(Log& log, Offset first, Offset end, Bytes batches, WallMs now_ms) {
  return LogRepair(log.parts(), now_ms).replace(first, end, batches);
}

Status accept_headers(Log& log, Offset segment, WallMs now_ms) {
  return LogRepair(log.parts(), now_ms).accept_headers(segment);
}

Status skip_damaged(Log& log, Offset first, Offset end, WallMs now_ms) {
  return LogRepair(log.parts(), now_ms).skip(first, end);
}

Status restore_first_snapshot(Log& log, Offset base, std::string_view snapshot, WallMs now_ms) {
  return LogRepair(log.parts(), now_ms).restore_first_snapshot(base, snapshot);
}

Status repair_locally(Log& log, WallMs now_ms) {
  return LogRepair(log.parts(), now_ms).finish();
}

}  // namespace moldau
