// The records of __share_group_state, in Kafka's encoding.
#pragma once
#include "base/result.h"
#include "base/share/share_state.h"
#include "coordinator/common/shard_write.h"

namespace moldau::share_state {

struct StateRecord {
  enum class Type : uint8_t { kSnapshot, kUpdate, kTombstone };

  Type type = Type::kTombstone;
  SharePartitionKey key;
  int32_t snapshot_epoch = 0;
  ShareState state = {};  // an update has no state epoch
  WallMs created_ms = 0;  // only snapshots have the two times
  WallMs written_ms = 0;
};

CoordinatorRecord encode_state_record(const StateRecord& record);
Result<StateRecord> decode_state_record(Bytes key, std::optional<Bytes> value);

}  // namespace moldau::share_state
