#include "backup/chain.h"

#include <algorithm>
#include <cstdlib>

#include "base/simulation_hooks.h"
#include "record/batch_walk.h"

namespace moldau::backup {
namespace {

constexpr std::string_view kDivergedSource = "its log was truncated or replaced";

// Compaction keeps a batch's offsets and its producer, and only removes records or sets a time for that.
bool is_last_batch(const Chain& chain, const BatchHeader& batch, bool is_compacted) {
  if (batch.next_offset() == chain.end && batch.base_offset() == chain.last_base_offset &&
      batch.crc() == chain.last_crc)
    return true;
  if (!is_compacted || batch.next_offset() > chain.end) return false;
  if (batch.record_count() == 0 || batch.next_offset() <= chain.last_base_offset) return true;
  return batch.base_offset() == chain.last_base_offset &&
         batch.producer_id().value == chain.last_producer_id &&
         (batch.record_count() < chain.last_record_count || batch.has_delete_horizon());
}

}  // namespace

std::string_view Chain::on_offsets(Offset source_start, Offset source_end) {
  if (source_start > end) return "its records were deleted before they were copied";
  if (source_end < end) return kDivergedSource;
  start = std::max(start, source_start);
  return {};
}

Result<Chain::Taken> Chain::take(const mirror::SourceLog& source, Buffer records, int64_t delete_retention_ms,
                                 WallMs now_ms) {
  const bool is_first = last_base_offset < Offset(0);  // that batch may begin before the log start offset
  const bool is_compacted = delete_retention_ms != mirror::Synced::kNotCompacted;
  TRY_ASSIGN(const mirror::SourceBatches batches,
             mirror::read_source_batches(std::move(records), {std::max(source.start, start), source.end},
                                         is_first ? Offset(0) : end, LeaderEpoch(0)));
  if (!batches.overlap.empty() && !is_last_batch(*this, BatchHeader(batches.overlap.data()), is_compacted))
    return Taken{.broken = kDivergedSource};
  if (!batches.overlap.empty() || !batches.fresh.empty()) is_confirmed = true;
  if (batches.fresh.empty()) return Taken{};
  if (is_compacted && batches.lacks_records) {
    if (synced_ms >= 0 && std::abs(now_ms - synced_ms) > delete_retention_ms)
      return Taken{.broken = "it was not copied for longer than delete.retention.ms"};
    whole_from = source.end;
  }
  const uint8_t* last = nullptr;
  BatchWalk walk(batches.fresh, CrcCheck::kTrust);
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) last = next.bytes.data();
  const BatchHeader header(last);
  if (header.next_offset() <= end) return Taken{};
  end = header.next_offset();
  last_base_offset = header.base_offset();
  last_crc = header.crc();
  last_producer_id = header.producer_id().value;
  last_record_count = header.record_count();
  bytes += static_cast<int64_t>(batches.fresh.size());
  return Taken{batches.fresh};
}

void Chain::on_level(WallMs at_ms) {
  if (synced_ms < 0) first_bytes = bytes;
  synced_ms = at_ms;
}

bool Chain::is_bloated() const {
  constexpr int64_t kGrowth = 3, kLeastBytes = 16 << 20;
  return synced_ms >= 0 &&
         bytes > (kGrowth * first_bytes) + internal_limit("bytes of a compacted chain", kLeastBytes);
}

Chain Chain::successor(int64_t new_id, Offset source_start) const {
  const int64_t lost = id == kNoChain ? 0 : std::max<int64_t>(source_start - end, 0);
  return {.id = new_id,
          .topic_id = topic_id,
          .start = source_start,
          .end = source_start,
          .skipped = skipped + lost};
}

}  // namespace moldau::backup
