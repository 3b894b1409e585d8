#include "coordinator/transaction/transaction_metadata.h"

#include <algorithm>
#include <array>

#include "protocol/coordinator/transaction_log.h"
#include "protocol/frame.h"

namespace moldau {
namespace {

using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

constexpr std::array<std::string_view, 8> kStateNames = {"Empty",        "Ongoing",          "PrepareCommit",
                                                         "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                         "Dead",         "PrepareEpochFence"};

template <class Message>
std::string framed_text(const Message& message, int16_t version) {
  protocol::Encoder out(128);
  protocol::encode_framed(message, version, out);
  return std::string(as_text(out.view()));
}

Result<TransactionMetadata> metadata_of(const TransactionLogValue& value) {
  if (value.transaction_status < 0 ||
      value.transaction_status > static_cast<int8_t>(TransactionState::kCompleteAbort))
    return fail(ErrorCode::kCorruptMessage, "the record has an unknown transaction state");
  if (value.producer_id < 0 || value.producer_epoch < 0)
    return fail(ErrorCode::kCorruptMessage, "the record has no producer");
  TransactionMetadata out;
  out.producer = {ProducerId(value.producer_id), ProducerEpoch(value.producer_epoch)};
  out.previous_id = ProducerId(value.previous_producer_id);
  out.next_id = ProducerId(value.next_producer_id);
  out.last_epoch = ProducerEpoch(value.last_producer_epoch);
  out.timeout_ms = value.transaction_timeout_ms;
  out.state = static_cast<TransactionState>(value.transaction_status);
  out.client_version = value.client_transaction_version;
  out.started_ms = value.transaction_start_timestamp_ms;
  out.updated_ms = value.transaction_last_update_timestamp_ms;
  if (!value.transaction_partitions || (out.state != TransactionState::kOngoing && !out.is_ending()))
    return out;
  std::vector<NamedPartition> partitions;
  for (const auto& topic : *value.transaction_partitions)
    for (const int32_t index : topic.partition_ids) partitions.push_back({std::string(topic.topic), index});
  out.add(partitions);
  return out;
}

}  // namespace

std::string_view name_of(TransactionState state) {
  return kStateNames.at(static_cast<size_t>(state));
}

bool is_transaction_state_name(std::string_view name) {
  return std::ranges::find(kStateNames, name) != kStateNames.end();
}

bool TransactionMetadata::has(const NamedPartition& partition) const {
  return std::ranges::binary_search(partitions, partition);
}

void TransactionMetadata::add(const std::vector<NamedPartition>& more) {
  const auto added = partitions.insert(partitions.end(), more.begin(), more.end());
  std::sort(added, partitions.end());
  std::inplace_merge(partitions.begin(), added, partitions.end());
  partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
}

CoordinatorRecord transaction_record(std::string_view transactional_id, const TransactionMetadata& metadata,
                                     int16_t feature_level, bool with_last_epoch) {
  TransactionLogValue value;
  value.producer_id = metadata.producer.id.value;
  value.producer_epoch = metadata.producer.epoch.value;
  value.transaction_timeout_ms = metadata.timeout_ms;
  value.transaction_status = static_cast<int8_t>(metadata.state);
  value.transaction_last_update_timestamp_ms = metadata.updated_ms;
  value.transaction_start_timestamp_ms = metadata.started_ms;
  auto& topics = *value.transaction_partitions;
  for (const NamedPartition& partition : metadata.partitions) {
    if (topics.empty() || topics.back().topic != partition.topic) topics.push_back({partition.topic, {}});
    topics.back().partition_ids.push_back(partition.index);
  }
  if (metadata.state == TransactionState::kEmpty) value.transaction_partitions.reset();
  // A client may use version 2 after the level was lowered. The id that it was given must survive a load.
  bool flexible = feature_level >= 1 || metadata.next_id != kNoProducerId;
  if (flexible) {
    value.previous_producer_id = metadata.previous_id.value;
    value.next_producer_id = metadata.next_id.value;
    value.client_transaction_version = metadata.client_version;
  }
  if (with_last_epoch && metadata.last_epoch != kNoProducerEpoch) {
    flexible = true;
    value.previous_producer_id = metadata.previous_id.value;
    value.last_producer_epoch = metadata.last_epoch.value;
  }
  CoordinatorRecord record = transaction_tombstone(transactional_id);
  record.value = framed_text(value, flexible ? 1 : 0);
  return record;
}

CoordinatorRecord transaction_tombstone(std::string_view transactional_id) {
  return {framed_text(TransactionLogKey{transactional_id}, 0), std::nullopt};
}

Result<TransactionRecord> decode_transaction_record(Bytes key, std::optional<Bytes> value) {
  TransactionLogKey decoded_key;
  protocol::Decoder key_in(key);
  TRY(protocol::decode_framed(key_in, decoded_key));
  TransactionRecord record{decoded_key.transactional_id, std::nullopt};
  if (!value) return record;
  TransactionLogValue decoded_value;
  protocol::Decoder value_in(*value);
  TRY(protocol::decode_framed(value_in, decoded_value));
  TRY_ASSIGN(record.metadata, metadata_of(decoded_value));
  return record;
}

}  // namespace moldau
