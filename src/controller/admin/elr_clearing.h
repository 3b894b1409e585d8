// PartitionChangeRecords that take away a partition's eligible leader replicas (KIP-966). Pure.
#pragma once
#include <cstdint>

#include "metadata/cluster_image.h"
#include "metadata/record_buffer.h"

namespace moldau {

enum class ClearedLists : uint8_t { kElr, kElrAndLastKnownElr };

void add_cleared_elr(const ClusterImage& image, const TopicPartition& which, ClearedLists lists,
                     RecordBuffer& records);

// For enabling the feature again. An ELR stays in the image while the feature is off, but its leader may commit without it then.
void add_cleared_stale_elrs(const ClusterImage& image, RecordBuffer& records);

}  // namespace moldau
