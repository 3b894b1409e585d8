#include "replication/repair/repair_piece.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "log/state/batch_frame.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

constexpr int64_t kMaxRepairFetchBytes = 4 << 20;

struct CopiedBatch {
  Bytes bytes;
  BatchFrame frame;
  bool complete = true;  // it follows its predecessor directly, and has a record for each offset
};

// The valid batches at the front of a copy.
struct CopiedRun {
  std::vector<CopiedBatch> batches;
  Offset end{-1};
  std::string stopped_by;
  Offset intact_from{-1};
};

bool has_own_lineage(const RepairTarget& target, const RepairSource& source, const FetchedCopy& copy,
                     const BatchFrame& batch, Bytes bytes) {
  const auto own = target.epochs.epoch_for_offset(batch.last_offset);
  const auto entries = target.epochs.entries();
  const auto next = std::ranges::upper_bound(entries, batch.last_offset, {}, &EpochEntry::start);
  const bool precedes_epoch = next != entries.end() && next->start <= target.range.end;
  // The damage may hide the next epoch's start, or a whole epoch before it. A deposed leader has other records there.
  const bool may_be_guess =
      precedes_epoch && (next->start >= target.range.end - 1 || own < LeaderEpoch(next->epoch.value - 1));
  // Then the damaged batch's own header decides. After a power loss, no high watermark or ISR may be left to do so.
  if (may_be_guess && source.serves_repairs && batch.leader_epoch.value >= 0 && own <= batch.leader_epoch &&
      batch.leader_epoch < next->epoch && target.range.first_header &&
      target.range.first_header->matches({batch.base_offset, batch.leader_epoch},
                                         BatchHeader(bytes.data()).crc()))
    return true;
  if (own == batch.leader_epoch)
    return !may_be_guess || source.in_sync || batch.last_offset < copy.high_watermark;
  // Both logs followed the next epoch's leader, so they agree on its earlier batches.
  if (source.serves_repairs && precedes_epoch && next->epoch == batch.leader_epoch) return true;
  if (batch.last_offset >= std::min(target.high_watermark, copy.high_watermark)) return false;
  // The damage may hide whole epochs. The other replica cannot get in sync before this log has them.
  if (source.serves_repairs && may_be_guess && own < batch.leader_epoch && batch.leader_epoch < next->epoch)
    return true;
  if (!source.in_sync) return false;
  if (!own || batch.leader_epoch == kNoLeaderEpoch) return true;
  // This log may never have seen the first batches of an epoch, because of compaction or of the damage itself.
  if (!source.serves_repairs || !source.both_in_sync) return false;
  // Recovery can only guess where an epoch begins among damaged batches.
  if (batch.leader_epoch < *own) return std::prev(next)->start >= target.range.first;
  return precedes_epoch && batch.leader_epoch <= next->epoch;
}

// The checksum omits the base offset, but a raised one overlaps the next batch.
bool overlaps_next_batch(const BatchFrame& batch, Bytes from_batch) {
  if (batch.size >= std::ssize(from_batch)) return false;
  const auto next = parse_batch_frame(from_batch.subspan(static_cast<size_t>(batch.size)));
  return next && next->base_offset <= batch.last_offset;
}

CopiedRun read_copied_run(const RepairTarget& target, const RepairSource& source, const FetchedCopy& copy) {
  CopiedRun run{.end = target.from, .stopped_by = "it has no whole batch there"};
  for (Bytes rest = copy.records; run.end < target.range.end;) {
    const auto frame = parse_batch_frame(rest);
    if (!frame) break;
    const bool follows = frame->wrapper || frame->base_offset <= std::max(run.end, target.log_start);
    if (!follows && overlaps_next_batch(*frame, rest)) break;
    if (frame->base_offset >= target.range.end) {
      run.end = target.range.end;
      break;
    }
    if (frame->size > std::ssize(rest)) break;
    const Bytes bytes = rest.first(static_cast<size_t>(frame->size));
    rest = rest.subspan(bytes.size());
    const bool fits = frame->base_offset >= run.end && frame->last_offset < target.range.end;
    if (!fits || !stored_crc_matches(bytes)) {
      run.stopped_by = fits ? "its checksum is wrong" : "its batches have other offsets";
      if (const auto next = parse_batch_frame(rest)) run.intact_from = next->base_offset;
      break;
    }
    if (!has_own_lineage(target, source, copy, *frame, bytes)) {
      run.stopped_by = "it has another leader epoch";
      break;
    }
    const bool full = frame->magic != kMagic2 ||
                      BatchHeader(bytes.data()).record_count() == frame->next_offset() - frame->base_offset;
    run.batches.push_back({bytes, *frame, follows && full});
    run.end = frame->next_offset();
  }
  return run;
}

// Compaction only shrinks a range, so a copy of the same size is in the same state.
bool has_size_of_range(const RepairTarget& target, const CopiedRun& run) {
  int64_t bytes = 0;
  for (const CopiedBatch& batch : run.batches) bytes += batch.frame.size;
  return target.from == target.range.first && run.end == target.range.end && bytes > 0 &&
         bytes == target.range.end_byte - target.range.begin_byte;
}

RepairPiece verbatim_piece(std::span<const CopiedBatch> batches, Offset end) {
  RepairPiece piece{.verdict = RepairPiece::Verdict::kUsable, .end = end};
  for (const CopiedBatch& batch : batches) piece.batches += as_text(batch.bytes);
  return piece;
}

std::string without_its_records(const BatchHeader& batch) {
  return empty_batch({.base_offset = batch.base_offset(),
                      .leader_epoch = batch.leader_epoch(),
                      .producer_id = batch.producer_id(),
                      .producer_epoch = batch.producer_epoch(),
                      .base_sequence = batch.base_sequence(),
                      .transactional = true},
                     batch.last_offset(), batch.max_timestamp());
}

// Compaction may have removed a transaction from this log's index of aborted ones. Its records would then count as committed.
RepairPiece piece_without_aborted(const RepairTarget& target, const FetchedCopy& copy,
                                  std::span<const CopiedBatch> batches, Offset end) {
  std::multimap<Offset, ProducerId> upcoming;
  for (const auto& [producer, first] : copy.aborted) upcoming.emplace(first, producer);
  std::set<ProducerId> aborting;
  RepairPiece piece{.verdict = RepairPiece::Verdict::kUsable, .end = target.from};
  for (const CopiedBatch& batch : batches) {
    const Offset last = batch.frame.last_offset;
    for (; !upcoming.empty() && upcoming.begin()->first <= last; upcoming.erase(upcoming.begin()))
      aborting.insert(upcoming.begin()->second);
    const BatchHeader header(batch.bytes.data());
    const bool transactional = batch.frame.magic == kMagic2 && header.is_transactional();
    if (transactional && header.is_control()) aborting.erase(header.producer_id());
    if (transactional && last >= copy.last_stable_offset && last < target.last_stable_offset) {
      if (!piece.batches.empty()) return piece;
      return {.verdict = RepairPiece::Verdict::kNotYet,
              .why = "it does not know yet how a transaction ended"};
    }
    if (transactional && aborting.contains(header.producer_id()))
      piece.batches += without_its_records(header);
    else
      piece.batches += as_text(batch.bytes);
    piece.end = batch.frame.next_offset();
  }
  piece.end = end;
  return piece;
}

}  // namespace

RepairPiece plan_piece(const RepairTarget& target, const RepairSource& source, const FetchedCopy& copy) {
  using Verdict = RepairPiece::Verdict;
  const CopiedRun run = read_copied_run(target, source, copy);
  if (run.end == target.from) return {.end = run.intact_from, .why = run.stopped_by};
  if (has_size_of_range(target, run)) return verbatim_piece(run.batches, run.end);

  const std::span<const CopiedBatch> all = run.batches;
  const auto complete =
      all.first(static_cast<size_t>(std::ranges::find(all, false, &CopiedBatch::complete) - all.begin()));
  const auto piece = [&](std::span<const CopiedBatch> batches, Offset end) {
    return target.was_compacted ? piece_without_aborted(target, copy, batches, end)
                                : verbatim_piece(batches, end);
  };
  const bool compacted = target.compacts || target.was_compacted;
  if (compacted && source.coordinated && source.in_sync) return piece(all, run.end);
  if (!complete.empty() && (source.coordinated || !target.was_compacted))
    return piece(complete, complete.back().frame.next_offset());
  if (compacted)
    return {.verdict = Verdict::kNotYet,
            .why = "it may be compacted differently, which could bring deleted records back"};

  // After a skip, or in a topic that was once compacted. Only a replica that checks its own log can vouch for a gap.
  if (!source.serves_repairs)
    return {.end = all.empty() ? Offset(-1) : all.front().frame.base_offset, .why = "it lacks records"};
  const auto sparse =
      all.first(static_cast<size_t>(std::ranges::find(all, true, &CopiedBatch::complete) - all.begin()));
  RepairPiece last_resort =
      verbatim_piece(sparse, sparse.empty() ? run.end : sparse.back().frame.next_offset());
  last_resort.verdict = Verdict::kHasGaps;
  return last_resort;
}

// The header of the next batch shows that the copy has nothing else in the range.
int32_t repair_fetch_bytes(const DamagedRange& range) {
  const int64_t bytes = range.end_byte - range.begin_byte;
  // If a file was cut short, the remaining bytes say little about the size of the range.
  constexpr int64_t kMinBytesPerRecord = 7;
  const bool plausible = bytes / kMinBytesPerRecord >= range.end - range.first;
  return static_cast<int32_t>(
      plausible ? std::min(bytes + static_cast<int64_t>(kBatchHeaderSize), kMaxRepairFetchBytes)
                : kMaxRepairFetchBytes);
}

}  // namespace moldau
