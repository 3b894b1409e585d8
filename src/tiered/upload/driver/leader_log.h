// LeaderLog: the tier lane's handle on a partition that this broker leads in one epoch. Each call visits the partition's lane, and
// its callback runs on the tier lane in a later task. NOT_LEADER_OR_FOLLOWER: the log is not open in that epoch, or not just now.
#pragma once
#include "replication/partition/partitions.h"
#include "tiered/upload/leader_view.h"

namespace moldau::tiered {

struct LeaderSample {
  LeaderView view;
  std::optional<ClosedSegment> next;  // to upload
  int64_t local_bytes = 0;
  int64_t lag_bytes = 0;  // of the pending closed segments
  int64_t lag_segments = 0;
  WallMs expiry_ms = 0;       // the time by which its records expire
  bool owes_markers = false;  // the next sample tries again to abort transactions whose markers are lost
};

class LeaderLog {
 public:
  template <class Value>
  using Done = std::move_only_function<void(Result<Value>)>;

  LeaderLog(io::Lane& home, Partitions& partitions, NamedPartition name, LeaderEpoch epoch)
      : home_(home),
        owner_(partitions.lane(partitions.lane_of(name.id))),
        name_(std::move(name)),
        epoch_(epoch) {}

  const NamedPartition& name() const { return name_; }
  std::string text() const { return name_.topic + "-" + std::to_string(name_.id.partition.value); }
  LeaderEpoch epoch() const { return epoch_; }

  // The local offsets below `uploaded_end` have a remote copy.
  void sample(Offset uploaded_end, Done<LeaderSample> done) const;
  void open(const ClosedSegment& segment, Done<ExportedSegment> done) const;
  // Fails if the segment has changed since open().
  void confirm(const ClosedSegment& segment, Done<void> done) const;
  void advance_log_start(Offset to, Done<void> done) const;

 private:
  template <class Value, class Work>
  void visit(Done<Value> done, Work work) const;

  io::Lane& home_;
  PartitionLane& owner_;
  NamedPartition name_;
  LeaderEpoch epoch_;
};

}  // namespace moldau::tiered
