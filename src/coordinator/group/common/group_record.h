// GroupRecord: one record of __consumer_offsets, as bytes. Keys and values are Kafka's; the values are written in the
// versions that Kafka 4.4 writes, so that it goes on where we stop.
#pragma once
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "coordinator/common/shard_write.h"
#include "protocol/frame.h"
#include "protocol/record_types.h"

namespace moldau {

using GroupRecord = CoordinatorRecord;

// A key or a value.
template <class T>
std::string record_bytes(const T& message, int16_t version = 0) {
  protocol::Encoder out(128);
  protocol::encode_framed(message, version, out);
  return std::string(as_text(out.view()));
}

inline Result<protocol::GroupRecordType> group_record_type(Bytes key) {
  protocol::Decoder in(key);
  const int16_t type = in.i16();
  if (!in.ok()) return fail(ErrorCode::kCorruptMessage, "the key of a group record is truncated");
  return static_cast<protocol::GroupRecordType>(type);
}

// A record that was read; the views point into its bytes. Without a value: a tombstone.
template <class Key, class Value>
struct GroupRecordView {
  Key key;
  std::optional<Value> value;

  static Result<GroupRecordView> decode(Bytes key, std::optional<Bytes> value) {
    GroupRecordView view;
    protocol::Decoder key_in(key);
    TRY(protocol::decode_framed(key_in, view.key));
    if (value) {
      protocol::Decoder value_in(*value);
      TRY(protocol::decode_framed(value_in, view.value.emplace()));
    }
    return view;
  }
};

}  // namespace moldau
