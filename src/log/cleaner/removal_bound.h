// RemovalBound: which expired tombstones and transaction markers a replica may remove
// (docs/internals/coordinated-compaction.md). Pure. Owner: the partition's lane, for one leader epoch.
//
// Each replica reports its cleaned offset, below which it has durably compacted its log. The bound is the lowest of them.
//
// Invariants
//   TombstoneOutlivesValues   a tombstone is removed only below the bound, where no replica has an older value of its key
//   MarkerOutlivesBatches     a marker is removed only after the bound has reached what this replica had cleaned when the marker
//                             expired. The records that supersede its transaction lie after the marker, but below that offset
#pragma once
#include <absl/container/btree_map.h>

#include <limits>
#include <optional>
#include <span>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {

// For one round of compaction. The default is no limit.
struct RemovalLimit {
  Offset below{std::numeric_limits<int64_t>::max()};
  WallMs markers_expired_by = std::numeric_limits<WallMs>::max();
};

class RemovalBound {
 public:
  // ---- on the leader
  // Placeholders are ignored. A new follower counts as 0 until it reports.
  void lead(BrokerId self, std::span<const BrokerId> replicas);
  // A report may be lower than the last, after a crash or with a new disk. True if it differs.
  bool on_report(BrokerId follower, Offset cleaned);
  std::optional<BrokerId> slowest_follower() const;

  // ---- on a follower
  void on_leader_bound(Offset bound) { leader_bound_ = bound; }

  Offset bound(Offset own_cleaned) const;
  RemovalLimit begin_round(Offset own_cleaned, WallMs now_ms);

 private:
  struct Progress {
    Offset cleaned;
    WallMs at_ms = 0;
  };

  bool leads_ = false;
  absl::btree_map<BrokerId, Offset> reports_;
  Offset leader_bound_{0};
  // An earlier round's progress. The bound may never reach the latest, if this replica always compacts first.
  std::optional<Progress> awaited_;
  WallMs markers_expired_by_ = -1;
};

}  // namespace moldau
