// The record of a committed offset.
#pragma once
#include "coordinator/group/common/group_record.h"
#include "protocol/coordinator/offset_commit.h"

namespace moldau {

GroupRecord offset_record(std::string_view group, std::string_view topic, int32_t partition,
                          const protocol::OffsetCommitValue& value);
GroupRecord offset_tombstone(std::string_view group, std::string_view topic, int32_t partition);

using OffsetRecordView = GroupRecordView<protocol::OffsetCommitKey, protocol::OffsetCommitValue>;
Result<OffsetRecordView> decode_legacy_offset(Bytes key, std::optional<Bytes> value);

}  // namespace moldau
