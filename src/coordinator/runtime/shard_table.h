// ShardTable: the shards of one coordinator on this broker, one for each partition of its topic that the broker leads. It follows
// the images, loads and unloads shards on their partitions' lanes, and maps a key to its shard.
// CoordinatorRuntime adds the operations; this part does not depend on the shard's type.
//
// Owner: the control lane. Each lane owns its own shards and a copy of the placement.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/runtime/shard_host.h"

namespace moldau {

class Partitions;

struct ShardPlace {
  io::Lane* lane = nullptr;
  PartitionId partition;  // -1 if the topic does not exist
  // A replaced shard may respond. For listings: a successor adds what is missing, and there may be none.
  bool may_be_outdated = false;
};

class ShardTable {
 public:
  struct Parts {
    io::Runtime& runtime;
    Partitions& partitions;
    BrokerId self;
    std::string topic;
    std::string growth_warning;  // for the log: what is lost if the topic gets more partitions
    ShardOptions options;
  };
  using Factory = std::function<std::unique_ptr<Shard>(const ShardIdentity&)>;  // called on any lane

  ShardTable(Parts parts, Factory factory);

  // On the control lane, after the change was applied to the partitions.
  void apply(const ImageChange& change);
  // On the control lane. Unloads all shards, then runs `done` there.
  void close(io::Task done);

  // Call these on `from`, which may be any lane.
  // `topic` comes from the image of `from`, and has at least one partition.
  PartitionId partition_for(const io::Lane& from, const TopicImage& topic, std::string_view key) const;
  ShardPlace place_of(io::Lane& from, std::string_view key) const;
  std::vector<ShardPlace> led_places(const io::Lane& from) const;
  // Ends a transaction in one shard. `done` runs on `from`, once the marker is committed.
  void write_marker(io::Lane& from, PartitionId partition, const TransactionMarker& marker,
                    std::move_only_function<void(ErrorCode)> done);

 protected:
  // On the place's lane. Errors: COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR.
  Result<std::shared_ptr<ShardHost>> active_host(const ShardPlace& place) const;

 private:
  struct Placement {
    Uuid topic_id;
    // Keys are hashed over the partitions that the topic had when this process first saw it, as in Kafka. With the current
    // number, added partitions would separate keys from their records.
    int32_t partitions = 0;
    std::map<PartitionId, LeaderEpoch> led;
  };
  struct Slot {
    Uuid topic_id;
    LeaderEpoch epoch;
    std::shared_ptr<ShardHost> host;  // null while the partition has no log
    io::Timer retry;
  };
  struct alignas(64) LaneState {
    std::shared_ptr<const Placement> placement;
    ImageChange newest;
    std::map<PartitionId, Slot> slots;
  };

  const Placement& placement(const io::Lane& from) const;
  ShardPlace place(const Placement& placement, PartitionId partition) const;
  void warn_if_grown(const TopicImage& topic, int32_t used);
  void follow_placement(size_t lane);
  void load(size_t lane, PartitionId partition);

  const Parts p_;
  const Factory factory_;
  std::vector<LaneState> lanes_;
  std::shared_ptr<const Placement> placement_ = std::make_shared<Placement>();
  size_t seen_partitions_ = 0;
  bool closed_ = false;
};

}  // namespace moldau
