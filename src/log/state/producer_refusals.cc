#include "log/state/producer_refusals.h"

#include <algorithm>
#include <limits>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "record/batch_header.h"

namespace moldau {
namespace {

constexpr Duration kRefusalSweepInterval = std::chrono::seconds(1);
// Some clients skip a batch after a permanent error. Sequence number 0 is admitted without its entry, so that can go early.
constexpr Duration kFirstBatchRetryWait = std::chrono::seconds(3);

// Sequence numbers wrap from 2^31-1 to 0.
bool sequence_precedes(int32_t first, int32_t second) {
  constexpr auto kMask = static_cast<uint32_t>(std::numeric_limits<int32_t>::max());
  const uint32_t distance = (static_cast<uint32_t>(second) - static_cast<uint32_t>(first)) & kMask;
  return distance > 0 && distance <= kMask / 2;
}

}  // namespace

std::optional<SequencedBatch> SequencedBatch::of(Bytes batch) {
  if (batch.size() < kBatchHeaderSize) return std::nullopt;
  const BatchHeader header(batch.data());
  if (header.magic() != kMagic2 || !header.has_producer_id() || header.base_sequence() < 0)
    return std::nullopt;
  return SequencedBatch{{header.producer_id(), header.producer_epoch()}, header.base_sequence()};
}

void ProducerRefusals::on_refused(const SequencedBatch& batch, Instant now) {
  const auto known = refused_.find(batch.producer);
  if (known == refused_.end()) {
    if (make_room(now)) refused_.emplace(batch.producer, Refusal{batch.sequence, now});
    return;
  }
  Refusal& earliest = known->second;
  const Duration wait = earliest.sequence == 0 ? kFirstBatchRetryWait : kRetryWait;
  if (!sequence_precedes(earliest.sequence, batch.sequence) || now - earliest.at >= wait)
    earliest = {batch.sequence, now};
}

// A batch that has waited in a queue is appended after the refusal of a later one.
void ProducerRefusals::on_appended(const SequencedBatch& batch) {
  const auto known = refused_.find(batch.producer);
  if (known != refused_.end() && !sequence_precedes(batch.sequence, known->second.sequence))
    refused_.erase(known);
}

bool ProducerRefusals::follows_refused(const SequencedBatch& batch) const {
  const auto known = refused_.find(batch.producer);
  return known != refused_.end() && sequence_precedes(known->second.sequence, batch.sequence);
}

bool ProducerRefusals::admits(const SequencedBatch& batch, Instant now, Duration expiration) const {
  if (is_planted(PlantedBug::kAcceptsBatchAfterRefusal)) return true;
  if (const auto known = refused_.find(batch.producer); known != refused_.end()) {
    // The producer has retried, and has not sent an earlier batch first.
    if (known->second.sequence == batch.sequence) return true;
    if (sequence_precedes(known->second.sequence, batch.sequence)) return false;
  }
  return batch.sequence == 0 || now - complete_since_ >= expiration;
}

// Recent entries are not evicted: with too many producers, each would lose its entry before its retry.
bool ProducerRefusals::make_room(Instant now) {
  const size_t limit = internal_limit("refused producers", kMaxProducers, 4);
  if (refused_.size() < limit) return true;
  complete_since_ = now;  // SafeToForget
  if (now >= next_sweep_) {
    next_sweep_ = now + kRefusalSweepInterval;
    remove_older_than(kRetryWait, now);
  }
  return refused_.size() < limit;
}

void ProducerRefusals::remove_expired(Instant now, Duration expiration) {
  remove_older_than(std::max(expiration, kRetryWait), now);
}

void ProducerRefusals::remove_older_than(Duration age, Instant now) {
  absl::erase_if(refused_, [&](const auto& entry) { return now - entry.second.at >= age; });
}

}  // namespace moldau
