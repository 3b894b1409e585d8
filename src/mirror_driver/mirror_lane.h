// MirrorLane: the mirrors on one data lane. While it has partitions, it publishes their progress four times a second. Owner: the lane.
#pragma once
#include "mirror_driver/lane_copies.h"

namespace moldau::mirror {

class MirrorLane {
 public:
  struct Change {
    std::map<std::string, FetchRules> rules;  // of all mirrors
    std::map<Uuid, LaneCopies::Led> topics;   // without a mark: it was deleted
  };

  MirrorLane(PartitionLane& lane, SourceFiles files, std::function<void(ProgressMap)> publish)
      : lane_(lane), files_(std::move(files)), publish_(std::move(publish)) {}

  void apply(const Change& change);
  PartitionCopy* restored(std::string_view mirror, const TopicPartition& id);  // null: not led here
  void close();

 private:
  void tick();

  PartitionLane& lane_;
  const SourceFiles files_;
  const std::function<void(ProgressMap)> publish_;
  std::map<std::string, LaneCopies> mirrors_;
  io::Timer timer_;
};

}  // namespace moldau::mirror
