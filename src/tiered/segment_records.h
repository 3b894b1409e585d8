// The records of __remote_log_metadata. They have no key. Kafka's reader stops at a record that it cannot decode, so Moldau adds
// no type and no field.
#pragma once
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "tiered/remote_segment.h"

namespace moldau::tiered {

// The partition of __remote_log_metadata that has the records of `partition`.
PartitionId catalog_partition_for(const TopicPartition& partition, int32_t partition_count);

struct SegmentRecord {
  enum class Kind {
    kSegment,           // the whole segment; in the topic, its state is kCopyStarted
    kUpdate,            // only id, state, broker, event_timestamp and custom_metadata
    kPartitionDeleted,  // DELETE_PARTITION_FINISHED
    kNoEffect,          // the earlier states of a partition's deletion
  };
  Kind kind = Kind::kSegment;
  NamedPartition partition;
  RemoteSegment segment;
};

std::string encode_segment_record(const NamedPartition& partition, const RemoteSegment& segment);
std::string encode_update_record(const NamedPartition& partition, const RemoteSegment& segment);
Result<SegmentRecord> decode_segment_record(Bytes value);

}  // namespace moldau::tiered
