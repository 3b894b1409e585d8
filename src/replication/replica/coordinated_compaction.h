// CoordinatedCompaction: connects a partition's RemovalBound to its fetches and to the brokers' registrations
// (docs/internals/coordinated-compaction.md). Owner: the partition's lane.
#pragma once
#include <cstdint>
#include <string>

#include "log/cleaner/removal_bound.h"
#include "ports/partitions.h"
#include "replication/assignment_continuity.h"
#include "replication/replica/partition_host.h"

namespace moldau {

class CoordinatedCompaction {
 public:
  explicit CoordinatedCompaction(const PartitionHost& host) : host_(host) {}

  // Earlier reports no longer count: replicas may have truncated or lost their logs under another leader.
  void begin_epoch(BrokerId leader);

  AssignmentContinuity& continuity() { return continuity_; }
  const AssignmentContinuity& continuity() const { return continuity_; }

  // ---- on the leader
  void set_replicas(std::span<const BrokerId> replicas) { bound_.lead(host_.self, replicas); }
  // For a fetch that does not diverge. True if the other followers may need a new bound.
  bool on_fetch(const Log& log, BrokerId follower, const ports::FetchPart& part);
  Offset bound(const Log& log) const;

  // ---- on a follower
  Offset report(const Log& log) const;  // -1: none is sent
  void on_leader_bound(Offset bound) { bound_.on_leader_bound(bound); }
  // True if the log must be copied again instead of continuing with these whole batches (NoGapAfterAbsence).
  // `leader`: its high watermark and its epoch.
  bool must_start_over(const Log& log, Bytes batches, const OffsetAndEpoch& leader);

  RemovalLimit begin_round(const Log& log);
  // `held`: expired tombstones and markers that the round had to keep.
  void end_round(const Log& log, const std::string& partition, int64_t held);
  int64_t held() const { return held_; }

 private:
  // Apache Kafka, or a release without coordinated compaction.
  bool is_uncoordinated(BrokerId id) const;

  const PartitionHost& host_;
  BrokerId leader_ = kNoBroker;
  RemovalBound bound_;
  AssignmentContinuity continuity_;
  int64_t held_ = 0;
};

}  // namespace moldau
