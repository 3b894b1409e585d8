// Coordinator: the share state of all partitions of __share_group_state that this broker leads.
// Owner: the control lane. Each data lane owns its shards, and each lane its counts.
#pragma once
#include <vector>

#include "coordinator/runtime/coordinator_runtime.h"
#include "coordinator/share/driver/hosted_states.h"
#include "ports/share_coordinator.h"

namespace moldau::share_state {

struct Options {
  ShardOptions log;
  SnapshotOptions snapshots;
};

class Coordinator final : public ports::ShareCoordinatorPort {
 public:
  Coordinator(io::Runtime& runtime, Partitions& partitions, BrokerId self, const Options& options);

  // On the control lane, after the change was applied to the partitions.
  void apply(const ImageChange& change) { shards_.apply(change); }
  // On the control lane, where `done` runs too.
  void close(io::Task done) { shards_.close(std::move(done)); }
  // In the order of Runtime::all_lanes().
  std::span<StateCounts> counts() { return counts_; }

  PartitionId partition_for(const io::Lane& from, const TopicImage& state_topic,
                            std::string_view key) const override {
    return shards_.partition_for(from, state_topic, key);
  }
  void execute(io::Lane& from, ShareStateRequest request, Done done) override;

 private:
  std::vector<StateCounts> counts_;
  CoordinatorRuntime<HostedStates> shards_;
};

}  // namespace moldau::share_state
