// The values that request handlers, partitions and the transaction coordinator exchange (KIP-98, KIP-890).
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace moldau {

// From this transaction.version on, the end of each transaction bumps the producer's epoch, and brokers add partitions.
inline constexpr int16_t kEpochBumpVersion = 2;

struct ProducerIdAndEpoch {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  auto operator<=>(const ProducerIdAndEpoch&) const = default;
};

// The transaction log and the transaction APIs know topics by name only.
struct NamedPartition {
  std::string topic;
  int32_t index = 0;
  auto operator<=>(const NamedPartition&) const = default;
};

struct InitProducer {
  std::string transactional_id;
  int32_t timeout_ms = 0;
  std::optional<ProducerIdAndEpoch> expected =
      std::nullopt;  // a producer that goes on after an error (KIP-360)
};

enum class AddMode : uint8_t {
  kExplicit,  // the client adds partitions itself
  kVerify,    // a leader checks that the client has done so; nothing changes
  kImplicit,  // a leader adds its partition for a client of version 2
};

// Who writes to a partition, and how the partition gets into the transaction.
struct TransactionalWriter {
  std::string transactional_id;
  ProducerIdAndEpoch producer;
  AddMode mode = AddMode::kExplicit;
  bool operator==(const TransactionalWriter&) const = default;
};

struct AddPartitions {
  TransactionalWriter writer;
  std::vector<NamedPartition> partitions;
};

struct EndTransaction {
  std::string transactional_id;
  ProducerIdAndEpoch producer;
  bool commit = false;
  bool bumps_epoch = false;  // the client uses version 2
};

struct TransactionMarker {
  ProducerIdAndEpoch producer;
  bool commit = false;
  int32_t coordinator_epoch = 0;
  int16_t transaction_version =
      0;  // from kEpochBumpVersion on, the epoch is above the transaction's (KIP-1228)
  auto operator<=>(const TransactionMarker&) const = default;
};

}  // namespace moldau
