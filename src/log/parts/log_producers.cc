// Log: producer state from snapshots and batches.
#include <algorithm>
#include <climits>

#include "log/parts/log_examiner.h"
#include "log/parts/log_parts.h"
#include "log/segment/segment.h"
#include "log/segment/segment_scan.h"
#include "log/segment/segment_search.h"
#include "log/walk/segment_walk.h"

namespace moldau {

namespace {

constexpr int64_t kRecallBytes = 8 << 20;  // of batches, whose headers are read

// A snapshot has only each producer's last batch. A client may have five in flight: so that its retries are recognised after
// a restart too, the headers of the batches just before the snapshot are read. (Kafka doesn't, and refuses them as out of
// order.) Their age decides nothing, because the clock may be wrong at a start, and so may a producer's timestamps.
io::IoStatus recall_batches(LogParts& log, Offset before) {
  if (before <= log.segments.front().base || log.producers.state().entries().empty()) return {};
  struct Batch {
    ProducerId id;
    ProducerEpoch epoch;
    ProducerBatch batch;
  };
  std::vector<Batch> seen;
  const auto note = [&](const ScannedBatch& scanned) {
    if (scanned.frame.magic != kMagic2 || scanned.frame.base_offset >= before) return;
    const BatchHeader batch(scanned.header);
    if (!batch.has_producer_id() || batch.is_control()) return;
    const auto last_sequence =
        static_cast<int32_t>((int64_t{batch.base_sequence()} + batch.last_offset_delta()) & INT32_MAX);
    seen.push_back({batch.producer_id(),
                    batch.producer_epoch(),
                    {last_sequence, batch.last_offset_delta(), batch.last_offset(), batch.max_timestamp()}});
  };
  size_t first = log.segments.floor(before - int64_t{1});
  const size_t last = first;
  int64_t left = kRecallBytes - log.segments[first].size;
  while (left > 0 && first > 0) left -= log.segments[--first].size;
  for (size_t i = first; i <= last; ++i) {
    Segment& segment = log.segments[i];
    int64_t from = 0;
    if (i == first && left < 0) {  // not all of it
      SegmentView view = log.segments.view_of(i);
      view.stem = log.files.path(segment.base, "");
      SegmentSearch search(&log.files.disk(), view, SegmentSearch::Waiting::kAllowed);
      const auto bound = search.offset_bound(-left);
      const auto at = bound ? search.locate(*bound) : Search<std::optional<Located>>(std::nullopt);
      if (!at || !*at) continue;  // a help that fails is none
      from = (**at).position;
    }
    TRY_ASSIGN(const auto file,
               open_if_present(log.files.disk(), segment.path(log.files.directory(), kLogSuffix)));
    if (!file) continue;
    if (log.damage.in_segment(segment.base).empty()) {
      const size_t earlier = seen.size();
      const auto end =
          scan_segment(*file, from, segment.size, {.base = segment.base, .check_sums = false}, note);
      if (end && end->problem.empty()) continue;
      seen.resize(earlier);
      log.damage.suspect(segment.base);
    }
    // Slower, but it finds the batches behind damage.
    TRY(SegmentWalk(LogExaminer::rules(log, i), from, segment.size, {note, {}}).run(file.get()));
  }
  for (size_t i = seen.size(); i-- > 0;)
    log.producers.state().recall(seen[i].id, seen[i].epoch, seen[i].batch);
  return {};
}

// Starts with the last snapshot at or below `latest`. Returns the offset from which it has read the batches.
io::IoResult<Offset> replay_producers(LogParts& log, Offset latest, Offset up_to, WallMs now_ms) {
  TRY_ASSIGN(const auto snapshot, log.producers.restore(latest, now_ms));
  const Offset from = snapshot.value_or(log.segments.front().base);
  // A transaction may have begun in the remote part. While the log loads, only the manifest has its start offset.
  if (!snapshot && log.options.may_be_remote() &&
      std::max(log.segments.log_start(), log.manifest->log_start()) < from) {
    log.damage.add_stale_producer_state({from, kBeyondAnyOffset, Offset(0)});
    log.damage.set_lacks_first_snapshot(true);
  }
  TRY(recall_batches(log, from));
  for (size_t i = log.segments.floor(from); i < log.segments.count() && log.segments[i].base < up_to; ++i) {
    if (log.segments.end_of(i) <= from) continue;
    LogExaminer examiner(log);
    const auto on_batch = [&](const ScannedBatch& batch) {
      if (batch.frame.base_offset >= from && batch.frame.base_offset < up_to)
        log.producers.replay(batch, now_ms, nullptr);
    };
    const auto on_range = [&](const DamagedRange& range) {
      if (range.end > from && range.first < up_to) examiner.note_skipped_range(range, kBeyondAnyOffset);
    };
    TRY(examiner.walk(i, {on_batch, on_range}));
  }
  return from;
}

// Compaction does not pass an open transaction, but the log start offset does. A repair lowers `cleaned_to`.
bool may_be_compacted_away(const LogParts& log, Offset transaction_start) {
  const Offset start =
      std::max({log.segments.front().base, log.segments.log_start(), log.manifest->log_start()});
  return std::max(transaction_start, start) < log.segments.cleaned_to().value_or(Offset(0)) ||
         (transaction_start >= start && log.damage.dirty_from() != kBeyondAnyOffset);
}

}  // namespace

io::IoStatus reload_producers(LogParts& log, Offset up_to, WallMs now_ms) {
  TRY_ASSIGN(Offset from, replay_producers(log, up_to, up_to, now_ms));
  if (up_to != log.segments.end() || log.options.may_be_remote()) return {};
  // An old snapshot can name a transaction whose records and marker compaction has removed since. Nothing would ever end it.
  for (;;) {
    const Offset open = log.producers.state().first_undecided().value_or(from);
    if (open >= from || !may_be_compacted_away(log, open) || log.damage.stale_producer_state()) return {};
    TRY_ASSIGN(from, replay_producers(log, open, up_to, now_ms));
  }
}

}  // namespace moldau
