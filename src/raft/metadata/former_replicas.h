// FormerReplicas: proves that a replica was deleted or moved while its broker was down. Owner: the control lane.
//
// The broker's own copy of the metadata log shows that the replica was assigned to it. If later metadata of the same history doesn't
// assign it, the controller has removed it. That holds even if a snapshot has replaced the record that says so.
#pragma once
#include "base/history_number.h"
#include "metadata/replay/image_replay.h"
#include "raft/driver/raft_listener.h"
#include "raft/metadata/stored_metadata.h"

namespace moldau {

class FormerReplicas final : public RaftListener {
 public:
  // Add it after the listener that feeds `replay`.
  FormerReplicas(BrokerId self, StoredMetadata::Replicas stored, const ImageReplay& replay)
      : self_(self), stored_(std::move(stored)), replay_(replay) {}

  bool was_removed(const ClusterImage& image, const TopicPartition& id) const {
    const auto assigned = stored_.find(id);
    const PartitionRegistration* partition = image.partition(id);
    if (assigned == stored_.end() || (partition && partition->replicas.contains(self_))) return false;
    const OffsetAndEpoch then = assigned->second, now = image.end();
    return now.offset > then.offset && now.epoch >= then.epoch &&
           history_number(now.epoch) == history_number(then.epoch);
  }

  void on_diverged(Offset end) override {
    std::erase_if(stored_, [&](const auto& replica) { return replica.second.offset >= end; });
  }
  // Controllers that were formatted again under the same cluster id don't know this broker.
  Status on_snapshot_end(WallMs) override {
    const ClusterImage& image = replay_.image();
    if (!image.broker(self_))
      std::erase_if(stored_, [&](const auto& replica) { return replica.second.offset < image.end().offset; });
    return {};
  }

 private:
  BrokerId self_;
  StoredMetadata::Replicas stored_;
  const ImageReplay& replay_;
};

}  // namespace moldau
