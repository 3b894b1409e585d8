#include "log/damage/wrong_epochs.h"

#include <algorithm>
#include <utility>

#include "record/batch_walk.h"

namespace moldau {
namespace {

// Nullopt for an earlier epoch than the history's: a later leader may have discarded that batch, and an old file brought it back.
std::optional<LeaderEpoch> right_epoch(const LeaderEpochs& history, const BatchHeader& batch) {
  const LeaderEpoch own = batch.leader_epoch().value < 0 ? LeaderEpoch(INT32_MAX) : batch.leader_epoch();
  const auto listed = history.epoch_for_offset(batch.last_offset());
  if (!listed) return std::min(own, history.entries().front().epoch);
  return own < *listed ? std::nullopt : listed;
}

}  // namespace

std::optional<std::string> with_epochs_of(const LeaderEpochs& history, const DamagedRange& range,
                                          std::string bytes, bool compacted) {
  if (history.empty()) return std::nullopt;
  Offset next = range.first;
  BatchWalk walk(as_bytes(bytes));
  for (size_t position = 0; position < bytes.size();) {
    const NextBatch batch = walk.next();
    if (batch.what != BatchFound::kBatch) return std::nullopt;
    const BatchHeader header = batch.header();
    // The range's reason vouches only for the base offset of its first batch.
    const bool lies_between_gaps = compacted && batch.size == bytes.size() && header.base_offset() >= next &&
                                   header.base_offset() < range.end && header.next_offset() <= range.end;
    if (header.base_offset() != next && !lies_between_gaps) return std::nullopt;
    const auto epoch = right_epoch(history, header);
    if (!epoch) return std::nullopt;
    stamp_batch(reinterpret_cast<uint8_t*>(&bytes[position]), header.base_offset(), *epoch);
    next = lies_between_gaps ? range.end : header.next_offset();
    position += batch.size;
  }
  return next == range.end ? std::optional(std::move(bytes)) : std::nullopt;
}

}  // namespace moldau
