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

bool has_same_history(const RepairTarget& target, const RepairSource& source, const FetchedCopy& copy,
                      const BatchFrame& batch) {
  const auto own = target.epochs.epoch_for_offset(batch.last_offset);
  // If an epoch begins right behind the range, this log may lack its first batches, because of compaction or the damage itself.
  const auto following = target.epochs.epoch_for_offset(target.range.end);
  // Then a deposed leader has other records there, in the older epoch.
  if (own == batch.leader_epoch)
    return following == own || source.in_sync || batch.last_offset < copy.high_watermark;
  if (source.serves_repairs && following == batch.leader_epoch && following > own) return true;
  // Otherwise the epochs prove nothing, so both replicas must know the batch to be committed.
  if (!source.in_sync || batch.last_offset >= std::min(target.high_watermark, copy.high_watermark))
    return false;
  if (!own || batch.leader_epoch == kNoLeaderEpoch) return true;
  return source.serves_repairs && source.both_in_sync && batch.leader_epoch > own &&
         batch.leader_epoch < following;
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
    if (!has_same_history(target, source, copy, *frame)) {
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
