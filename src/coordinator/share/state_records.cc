#include "coordinator/share/state_records.h"

#include "base/share/share_state_request.h"
#include "protocol/coordinator/share_snapshot.h"
#include "protocol/coordinator/share_update.h"
#include "protocol/frame.h"
#include "protocol/record_types.h"

namespace moldau::share_state {
namespace {

template <class Key, class Value>
CoordinatorRecord encode_state_as(const StateRecord& record, Value value) {
  const auto& [group, partition] = record.key;
  protocol::Encoder out(256);
  protocol::encode_framed(Key{group, partition.topic_id, partition.partition.value}, 0, out);
  CoordinatorRecord encoded{std::string(as_text(out.view())), std::nullopt};
  if (record.type == StateRecord::Type::kTombstone) return encoded;
  value.snapshot_epoch = record.snapshot_epoch;
  to_wire_state(record.state, value);
  protocol::encode_framed(value, 0, out);
  encoded.value = as_text(out.view()).substr(encoded.key.size());
  return encoded;
}

template <class Key, class Value>
Result<StateRecord> decode_state_as(StateRecord::Type type, Bytes key_bytes,
                                    std::optional<Bytes> value_bytes) {
  Key key;
  protocol::Decoder key_in(key_bytes);
  TRY(protocol::decode_framed(key_in, key));
  StateRecord record{.key = {std::string(key.group_id), {key.topic_id, PartitionId(key.partition)}}};
  if (!value_bytes) return record;
  Value value;
  protocol::Decoder value_in(*value_bytes);
  TRY(protocol::decode_framed(value_in, value));
  record.type = type;
  record.snapshot_epoch = value.snapshot_epoch;
  record.state = from_wire_state(value);
  if constexpr (std::is_same_v<Value, protocol::ShareSnapshotValue>) {
    record.created_ms = value.create_timestamp;
    record.written_ms = value.write_timestamp;
  }
  return record;
}

}  // namespace

CoordinatorRecord encode_state_record(const StateRecord& record) {
  if (record.type == StateRecord::Type::kUpdate)
    return encode_state_as<protocol::ShareUpdateKey>(record, protocol::ShareUpdateValue{});
  return encode_state_as<protocol::ShareSnapshotKey>(
      record, protocol::ShareSnapshotValue{.create_timestamp = record.created_ms,
                                           .write_timestamp = record.written_ms});
}

Result<StateRecord> decode_state_record(Bytes key, std::optional<Bytes> value) {
  protocol::Decoder in(key);
  const auto type = static_cast<protocol::ShareRecordType>(in.i16());
  if (type == protocol::ShareRecordType::kShareSnapshot)
    return decode_state_as<protocol::ShareSnapshotKey, protocol::ShareSnapshotValue>(
        StateRecord::Type::kSnapshot, key, value);
  if (type == protocol::ShareRecordType::kShareUpdate && value)
    return decode_state_as<protocol::ShareUpdateKey, protocol::ShareUpdateValue>(StateRecord::Type::kUpdate,
                                                                                 key, value);
  return fail(ErrorCode::kCorruptMessage, "the record is neither a share snapshot nor a share update");
}

}  // namespace moldau::share_state
