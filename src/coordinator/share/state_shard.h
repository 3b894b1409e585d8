// StateShard: the share partitions of one partition of __share_group_state (KIP-932). Pure. A plan reads the state and returns
// records; only replay() changes the state.
//
// Invariants
//   StaleChangesNothing  A request with a lower leader epoch or state epoch than the stored one gets no record.
//   StartOnlyRises       Only an initialization lowers a start offset.
//   PrefixIsRedundant    Replaying the log from any offset up to first_needed() gives the same states.
#pragma once
#include <functional>
#include <map>

#include "base/planted_bug.h"
#include "base/share/share_state_request.h"
#include "coordinator/share/state_records.h"

namespace moldau::share_state {

// For one share partition. Four times the largest window, and small enough for a snapshot to fit the default max.message.bytes.
inline constexpr size_t kMaxStateBatches = 40'000;

struct StatePlan {
  std::optional<CoordinatorRecord> record = std::nullopt;
  ShareState result = {};  // of a read
};

class StateShard {
 public:
  struct Entry {
    ShareState state;
    int32_t snapshot_epoch = 0;
    int64_t updates = 0;  // since the snapshot
    WallMs created_ms = 0;
    Offset snapshot_offset;
    // These two recognize a repeated initialization. They cover the replayed records of the current state epoch.
    Offset initial_start;
    bool updated = false;
  };
  struct Context {
    WallMs now_ms = 0;
    bool partition_exists = true;
  };

  explicit StateShard(int32_t updates_per_snapshot) : updates_per_snapshot_(updates_per_snapshot) {}
  StateShard(const StateShard&) = delete;
  StateShard& operator=(const StateShard&) = delete;

  // Offsets ascend.
  Status replay(Bytes key, std::optional<Bytes> value, Offset offset);

  Result<StatePlan> plan(ShareStateAction action, const SharePartitionKey& key, const ShareState& given,
                         const Context& context) const;
  // New snapshots of the oldest `max_records` of those below `before`, which raise first_needed().
  std::vector<CoordinatorRecord> plan_cold_snapshots(Offset before, size_t max_records, WallMs now_ms) const;
  std::vector<CoordinatorRecord> plan_deleted_topics(
      const std::function<bool(const Uuid&)>& is_deleted) const;

  const std::map<SharePartitionKey, Entry>& entries() const { return entries_; }
  Offset end() const { return end_; }
  Offset first_needed() const {
    if (is_planted(PlantedBug::kPrunesNeededSnapshot) && !snapshots_.empty())
      return snapshots_.rbegin()->first;
    return snapshots_.empty() ? end_ : snapshots_.begin()->first;
  }
  // Whether the log from first_needed() on has only one snapshot for each share partition.
  bool is_minimal() const { return end_ - first_needed() == std::ssize(entries_); }

 private:
  CoordinatorRecord change_record(const SharePartitionKey& key, const Entry& entry, const ShareState& given,
                                  LeaderEpoch leader_epoch, WallMs now_ms) const;

  const int32_t updates_per_snapshot_;
  std::map<SharePartitionKey, Entry> entries_;
  std::map<Offset, const SharePartitionKey*> snapshots_;  // by snapshot_offset; they point into entries_
  Offset end_{0};
};

}  // namespace moldau::share_state
