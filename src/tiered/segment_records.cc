#include "tiered/segment_records.h"

#include <algorithm>

#include "protocol/frame.h"
#include "protocol/remote_log/remote_log_segment_metadata_record.h"
#include "protocol/remote_log/remote_log_segment_metadata_update_record.h"
#include "protocol/remote_log/remote_partition_delete_metadata_record.h"

namespace moldau::tiered {
namespace {

using protocol::RemoteLogSegmentMetadataRecord;
using protocol::RemoteLogSegmentMetadataUpdateRecord;
using protocol::RemotePartitionDeleteMetadataRecord;

// Kafka's murmur2 of the four big-endian bytes of `value`.
uint32_t murmur2_of_int(uint32_t value) {
  constexpr uint32_t kSeed = 0x9747b28c, kFactor = 0x5bd1e995;
  uint32_t word = __builtin_bswap32(value) * kFactor;
  word = (word ^ (word >> 24)) * kFactor;
  uint32_t hash = ((kSeed ^ 4U) * kFactor) ^ word;
  hash = (hash ^ (hash >> 13)) * kFactor;
  return hash ^ (hash >> 15);
}

std::string encode_with_common_fields(auto record, const NamedPartition& partition,
                                      const RemoteSegment& segment) {
  record.remote_log_segment_id = {{partition.topic, partition.id.topic_id, partition.id.partition.value},
                                  segment.id};
  record.broker_id = segment.broker.value;
  record.event_timestamp_ms = segment.event_timestamp;
  if (!segment.custom_metadata.empty()) record.custom_metadata = as_bytes(segment.custom_metadata);
  record.remote_log_segment_state = static_cast<int8_t>(segment.state);
  protocol::Encoder out;
  protocol::encode_framed(record, 0, out);
  return std::string(as_text(out.view()));
}

NamedPartition partition_of_record(const auto& entry) {
  return {std::string(entry.name), {entry.id, PartitionId(entry.partition)}};
}

Result<SegmentRecord> decode_common_fields(Bytes value, SegmentRecord::Kind kind, auto& record) {
  protocol::Decoder in(value);
  TRY(protocol::decode_framed(in, record));
  SegmentRecord out{kind, partition_of_record(record.remote_log_segment_id.topic_id_partition), {}};
  out.segment.id = record.remote_log_segment_id.id;
  out.segment.broker = BrokerId(record.broker_id);
  out.segment.event_timestamp = record.event_timestamp_ms;
  if (record.custom_metadata) out.segment.custom_metadata = as_text(*record.custom_metadata);
  out.segment.state = static_cast<SegmentState>(record.remote_log_segment_state);
  if (out.segment.state < SegmentState::kCopyStarted || out.segment.state > SegmentState::kDeleteFinished)
    return fail(ErrorCode::kCorruptMessage, "the segment's state is unknown");
  return out;
}

Result<SegmentRecord> decode_whole_segment(Bytes value) {
  RemoteLogSegmentMetadataRecord record;
  TRY_ASSIGN(SegmentRecord out, decode_common_fields(value, SegmentRecord::Kind::kSegment, record));
  RemoteSegment& segment = out.segment;
  segment.start_offset = Offset(record.start_offset);
  segment.end_offset = Offset(record.end_offset);
  segment.max_timestamp = record.max_timestamp_ms;
  segment.size_bytes = record.segment_size_in_bytes;
  segment.txn_index_empty = record.txn_index_empty;
  segment.epochs.reserve(record.segment_leader_epochs.size());
  for (const auto& entry : record.segment_leader_epochs)
    segment.epochs.push_back({LeaderEpoch(entry.leader_epoch), Offset(entry.offset)});
  std::ranges::sort(segment.epochs, {}, &EpochEntry::epoch);
  if (!segment.is_valid())
    return fail(ErrorCode::kCorruptMessage, "the segment's offsets, size or leader epochs are invalid");
  return out;
}

}  // namespace

PartitionId catalog_partition_for(const TopicPartition& partition, int32_t partition_count) {
  uint32_t hash = 1;  // Java's Objects.hash
  for (const uint64_t bits : {partition.topic_id.low, partition.topic_id.high})
    hash = 31 * hash + static_cast<uint32_t>(bits ^ (bits >> 32));
  hash = 31 * hash + static_cast<uint32_t>(partition.partition.value);
  return PartitionId(static_cast<int32_t>(murmur2_of_int(hash) & 0x7fffffffU) % partition_count);
}

std::string encode_segment_record(const NamedPartition& partition, const RemoteSegment& segment) {
  RemoteLogSegmentMetadataRecord record;
  record.start_offset = segment.start_offset.value;
  record.end_offset = segment.end_offset.value;
  record.max_timestamp_ms = segment.max_timestamp;
  record.segment_size_in_bytes = segment.size_bytes;
  record.txn_index_empty = segment.txn_index_empty;
  for (const EpochEntry& entry : segment.epochs)
    record.segment_leader_epochs.push_back({entry.epoch.value, entry.start.value});
  return encode_with_common_fields(std::move(record), partition, segment);
}

std::string encode_update_record(const NamedPartition& partition, const RemoteSegment& segment) {
  return encode_with_common_fields(RemoteLogSegmentMetadataUpdateRecord{}, partition, segment);
}

Result<SegmentRecord> decode_segment_record(Bytes value) {
  protocol::Decoder in(value);
  TRY_ASSIGN(const protocol::RecordFrame frame, protocol::decode_record_frame(in));
  const auto type = static_cast<protocol::RemoteLogRecordType>(frame.type);
  if (type == RemoteLogSegmentMetadataRecord::kType) return decode_whole_segment(value);
  if (type == RemoteLogSegmentMetadataUpdateRecord::kType) {
    RemoteLogSegmentMetadataUpdateRecord record;
    return decode_common_fields(value, SegmentRecord::Kind::kUpdate, record);
  }
  if (type != RemotePartitionDeleteMetadataRecord::kType)
    return fail(ErrorCode::kUnsupportedVersion,
                "the record has the unknown type " + std::to_string(frame.type));
  constexpr int8_t kDeletePartitionFinished = 2;
  RemotePartitionDeleteMetadataRecord record;
  TRY(protocol::decode(in, frame.version, record));
  const bool finished = record.remote_partition_delete_state == kDeletePartitionFinished;
  return SegmentRecord{finished ? SegmentRecord::Kind::kPartitionDeleted : SegmentRecord::Kind::kNoEffect,
                       partition_of_record(record.topic_id_partition),
                       {}};
}

}  // namespace moldau::tiered
