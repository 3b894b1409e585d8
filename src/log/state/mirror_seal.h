// The control batch that ends the copied part of a mirrored log (docs/internals/mirroring.md). Its header says all that replay needs:
// it has no producer, and a hash of the topic id in place of the sequence number. Its value has the whole id.
#pragma once
#include "base/uuid.h"
#include "record/control_record.h"

namespace moldau {

inline int32_t seal_tag(const Uuid& topic) {
  return static_cast<int32_t>((topic.high ^ topic.low) & INT32_MAX);
}

inline bool is_mirror_seal(const BatchHeader& batch) {
  return batch.is_control() && !batch.has_producer_id() && batch.base_sequence() >= 0;
}

inline std::string build_mirror_seal(const Uuid& topic, OffsetAndEpoch at, WallMs now_ms) {
  Writer value;
  value.i16(0);
  value.i64(static_cast<int64_t>(topic.high));
  value.i64(static_cast<int64_t>(topic.low));
  BatchBuilder builder({.base_offset = at.offset,
                        .leader_epoch = at.epoch,
                        .base_sequence = seal_tag(topic),
                        .control = true});
  const auto key = control_key(ControlType::kMirrorSeal);
  builder.add(now_ms, Bytes(key), value.view());
  return builder.build();
}

}  // namespace moldau
