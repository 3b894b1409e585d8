#include "coordinator/group/offsets/offset_record.h"

#include "protocol/coordinator/legacy_offset_commit.h"

namespace moldau {
namespace {

using protocol::OffsetCommitKey;
using protocol::OffsetCommitValue;

// An explicit expiry, which only old clients ask for, has a place in version 1 alone.
constexpr int16_t kOffsetValueVersion = 4;
constexpr int16_t kExpiringOffsetValueVersion = 1;

std::string offset_key(std::string_view group, std::string_view topic, int32_t partition) {
  return record_bytes(OffsetCommitKey{group, topic, partition});
}

}  // namespace

// Written before 0.9, and to be found nowhere but in very old directories: the same key in another frame.
Result<OffsetRecordView> decode_legacy_offset(Bytes key, std::optional<Bytes> value) {
  protocol::LegacyOffsetCommitKey legacy;
  protocol::Decoder key_in(key);
  TRY(protocol::decode_framed(key_in, legacy));
  OffsetRecordView view;
  view.key = {legacy.group, legacy.topic, legacy.partition};
  if (value) {
    protocol::LegacyOffsetCommitValue old;
    protocol::Decoder value_in(*value);
    // Kafka writes the later layouts under the old key as well.
    if (protocol::decode_framed(value_in, old)) {
      view.value.emplace();
      view.value->offset = old.offset;
      view.value->metadata = old.metadata;
      view.value->commit_timestamp = old.commit_timestamp;
    } else {
      protocol::Decoder again(*value);
      TRY(protocol::decode_framed(again, view.value.emplace()));
    }
  }
  return view;
}

GroupRecord offset_record(std::string_view group, std::string_view topic, int32_t partition,
                          const OffsetCommitValue& value) {
  const int16_t version = value.expire_timestamp == -1 ? kOffsetValueVersion : kExpiringOffsetValueVersion;
  return {offset_key(group, topic, partition), record_bytes(value, version)};
}

GroupRecord offset_tombstone(std::string_view group, std::string_view topic, int32_t partition) {
  return {offset_key(group, topic, partition), std::nullopt};
}

}  // namespace moldau
