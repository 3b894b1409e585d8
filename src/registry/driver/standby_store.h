// StandbyStore: serves lookups while a mirror copies _schemas, so that the consumers of a standby cluster can decode records.
// It reads the log again when a call finds that it has grown. Owner: the lane of the topic's partition.
#pragma once
#include <memory>
#include <vector>

#include "coordinator/runtime/shard_load.h"
#include "ports/registry.h"
#include "registry/api/routes.h"
#include "replication/partition/partition_lane.h"

namespace moldau::registry {

// Whether a mirror, and not the registry, writes _schemas.
bool is_standby(const ClusterImage& image);

class StandbyStore {
 public:
  using Done = ports::RegistryPort::Done;

  StandbyStore(io::Runtime& runtime, PartitionLane& lane) : runtime_(runtime), lane_(lane) {}

  // An error means that the call may be repeated.
  void execute(const TopicPartition& schemas, ports::RegistryCall call, Permissions permissions, Done done);
  void clear();

 private:
  struct Position {
    TopicPartition id{};
    Offset end{-1};
    bool operator==(const Position&) const = default;
  };

  void load(const std::shared_ptr<Partition>& partition, const Position& position);

  io::Runtime& runtime_;
  PartitionLane& lane_;
  Store store_;
  Position loaded_;
  std::shared_ptr<ShardLoad> load_;
  bool is_loading_ = false;
};

}  // namespace moldau::registry
