// LaneRepairs: schedules the repairs of one lane's partitions: a few at a time, and again with a growing pause while damage
// remains. Owner: that lane.
#pragma once
#include <deque>
#include <map>
#include <memory>

#include "replication/partition/partition_lane.h"
#include "replication/repair/driver/repair_run.h"

namespace moldau {

class LaneRepairs {
 public:
  LaneRepairs(PartitionLane& lane, const RepairPeers::Parts& peers)
      : lane_(lane), peers_(peers), leaders_(std::in_place, lane.lane(), peers) {}

  // The partition's damaged ranges have changed.
  void on_damage(const TopicPartition& id);
  // For a follower on this lane.
  void notify_leader(BrokerId leader, const RepairPeers::Request& request);
  void stop();

 private:
  struct Job {  // it is queued, runs, or waits for its timer
    std::unique_ptr<RepairRun> run;
    io::Timer retry;
    int failures = 0;
  };

  void enqueue(const TopicPartition& id);
  void start_runs();
  void on_run_ended(const TopicPartition& id);

  PartitionLane& lane_;
  RepairPeers::Parts peers_;
  std::optional<RepairPeers> leaders_;  // empty after stop()
  std::map<TopicPartition, Job> jobs_;
  std::deque<TopicPartition> queue_;
  int running_ = 0;
};

}  // namespace moldau
