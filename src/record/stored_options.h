// The options that build a batch like a stored one.
#pragma once
#include "record/batch_builder.h"

namespace moldau {

inline BatchOptions options_of(const BatchHeader& batch) {
  const bool append_time = batch.timestamp_type() == TimestampType::kLogAppendTime;
  return {.base_offset = batch.base_offset(),
          .leader_epoch = batch.leader_epoch(),
          .codec = batch.codec(),
          .level = {},
          .timestamp_type = batch.timestamp_type(),
          .append_time = append_time ? batch.max_timestamp() : -1,
          .producer_id = batch.producer_id(),
          .producer_epoch = batch.producer_epoch(),
          .base_sequence = batch.base_sequence(),
          // Without a producer the flag means nothing, as in Kafka.
          .transactional = batch.is_transactional() && batch.has_producer_id(),
          .control = batch.is_control()};
}

}  // namespace moldau
