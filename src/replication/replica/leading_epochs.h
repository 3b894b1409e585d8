// Remote segments are found by leader epoch, but a log may begin with offsets that have none: records of formats 0 and 1, or a
// gap from compaction. They get the epochs that the remote tier has for them, and otherwise epoch 0 at their first upload.
#pragma once
#include "replication/replica/partition_log.h"

namespace moldau {

enum class LeadingEpochs : uint8_t { kOnlyUploaded, kAll };

// Needs owner.available(). False if the log start offset still has no epoch.
bool assign_leading_epochs(PartitionLog& owner, LeadingEpochs which);

}  // namespace moldau
