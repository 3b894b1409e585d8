// ProducerRefusals: keeps the batches of a producer in order while the log has no state for it (docs/internals/producer-order.md).
// Pure. Owner: the partition's lane, for one leader epoch.
//
// A first sequence number above 0 means that the producer's state is gone, or that an earlier batch was refused. The leader
// remembers its own refusals. If there may be others, it refuses the batch once: clients retry from their oldest batch.
//
// Invariants
//   NoOvertaking      a batch is not admitted while an earlier one of its producer and epoch is remembered as refused
//   SafeToForget      a refusal that is dropped, or finds no space, costs a retry and never admits a batch
#pragma once
#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "base/time.h"
#include "base/transaction.h"

namespace moldau {

struct SequencedBatch {
  ProducerIdAndEpoch producer;
  int32_t sequence = 0;  // of its first record

  // The bytes need not be valid. nullopt: they have no producer id or no sequence number.
  static std::optional<SequencedBatch> of(Bytes batch);
};

class ProducerRefusals {
 public:
  static constexpr size_t kMaxProducers = 1024;
  // The producer has probably given up on a batch that it has not retried for this long.
  static constexpr Duration kRetryWait = std::chrono::seconds(30);

  explicit ProducerRefusals(Instant leading_since = {}) : complete_since_(leading_since) {}

  // For any producer: its state may expire before its next batch.
  void on_refused(const SequencedBatch& batch, Instant now);
  void on_appended(const SequencedBatch& batch);
  bool has_refused(ProducerIdAndEpoch producer) const { return refused_.contains(producer); }
  bool follows_refused(const SequencedBatch& batch) const;
  // For a producer without state. `expiration` is producer.id.expiration.ms, which bounds how long a batch is retried.
  // The caller reports a batch that is not admitted to on_refused(), like any other.
  bool admits(const SequencedBatch& batch, Instant now, Duration expiration) const;
  void remove_expired(Instant now, Duration expiration);
  size_t size() const { return refused_.size(); }

 private:
  struct Refusal {  // of the producer's earliest refused batch
    int32_t sequence = 0;
    Instant at;
  };

  bool make_room(Instant now);
  void remove_older_than(Duration age, Instant now);

  absl::btree_map<ProducerIdAndEpoch, Refusal> refused_;
  Instant complete_since_;  // every later refusal was remembered
  Instant next_sweep_ = Instant::min();
};

}  // namespace moldau
