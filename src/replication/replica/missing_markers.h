// MissingMarkers: decides how a leader refuses a new producer epoch while the transaction of an earlier one is open in its log.
// Owner: the partition's lane.
//
// The log's error ends an application, so it is right only if the marker is lost. A leader that was paused may have a successor
// that has the marker. So clients are sent to look for the leader, until the whole ISR has shown that it still follows this one.
#pragma once
#include <absl/container/btree_map.h>

#include "replication/replica/partition_role.h"

namespace moldau {

class MissingMarkers {
 public:
  // The error for the writer of `batch`, which the log of this leader has refused.
  Error review(Error refusal, BatchHeader batch, PartitionLog& owner, PartitionRole& role);

 private:
  absl::btree_map<Offset, Instant>
      first_refusals_;  // in this leader epoch, by the start of the open transaction
};

}  // namespace moldau
