// TransactionMetadata: the state of one transactional id, and its record in __transaction_state.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"
#include "base/transaction.h"
#include "coordinator/common/shard_write.h"

namespace moldau {

// The numbers are those of the record.
enum class TransactionState : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
};

std::string_view name_of(TransactionState state);
// Also true for Dead and PrepareEpochFence, which Kafka has in memory only.
bool is_transaction_state_name(std::string_view name);

struct TransactionMetadata {
  ProducerIdAndEpoch producer;
  ProducerId previous_id =
      kNoProducerId;                   // before the last change; recognises a retry after the id has changed
  ProducerId next_id = kNoProducerId;  // replaces an id without epochs left when the transaction completes
  ProducerEpoch last_epoch = kNoProducerEpoch;  // recognises a retry of an epoch bump
  int32_t timeout_ms = 0;
  TransactionState state = TransactionState::kEmpty;
  int16_t client_version = 0;              // the transaction version that the transaction uses
  std::vector<NamedPartition> partitions;  // sorted, each once
  WallMs started_ms = -1;
  WallMs updated_ms = -1;

  bool is_ending() const {
    return state == TransactionState::kPrepareCommit || state == TransactionState::kPrepareAbort;
  }
  bool has(const NamedPartition& partition) const;
  void add(const std::vector<NamedPartition>& more);
  bool operator==(const TransactionMetadata&) const = default;
};

// `feature_level` is the cluster's transaction.version, which decides the version of the value.
// `with_last_epoch` allows Moldau's tagged field for it, which needs version 1.
CoordinatorRecord transaction_record(std::string_view transactional_id, const TransactionMetadata& metadata,
                                     int16_t feature_level, bool with_last_epoch = false);
CoordinatorRecord transaction_tombstone(std::string_view transactional_id);

struct TransactionRecord {
  std::string_view transactional_id;            // points into the key
  std::optional<TransactionMetadata> metadata;  // empty: a tombstone
};
Result<TransactionRecord> decode_transaction_record(Bytes key, std::optional<Bytes> value);

}  // namespace moldau
