// PartitionLane: the partitions of one lane, and their fetches. Every call is made on the lane; `done`
// runs on it, at once where nothing has to wait.
#pragma once
#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <memory>
#include <set>
#include <vector>

#include "replication/partition/partition.h"

namespace moldau {

class PartitionLane {
  using Table =
      absl::btree_map<TopicPartition, std::shared_ptr<Partition>>;  // in an order that a seed replays

 public:
  PartitionLane(io::Lane& lane, io::BlockingPool& pool, io::Logger& logger, BrokerId self, size_t open_files,
                size_t tail_cache_bytes = TailCache::kNodeBytes);
  ~PartitionLane();

  io::Lane& lane() { return host_->lane; }
  const std::shared_ptr<PartitionHost>& host() { return host_; }
  void add(std::shared_ptr<Partition> partition);  // which is online from here on
  void remove(const TopicPartition& id);
  std::shared_ptr<Partition> find(const TopicPartition& id) const;
  // A replica that is this broker's, but whose log can't be made just now.
  void set_offline(const TopicPartition& id, bool offline);
  // What a request gets that find() has nothing for.
  ErrorCode error_of_missing(const TopicPartition& id) const {
    return offline_.contains(id) ? ErrorCode::kKafkaStorageError : ErrorCode::kNotLeaderOrFollower;
  }
  template <class Visit>
  void for_each(Visit&& visit) {
    for (auto& [id, partition] : partitions_) visit(partition);
  }
  size_t size() const { return partitions_.size(); }
  // From here on forgets expired producers every `interval` (producer.id.expiration.check.interval.ms), until it is stopped.
  void start_upkeep(Duration interval);
  // And from here on looks every half of replica.lag.time.max.ms whether followers lag.
  void start_watching_followers();
  // And from here on shows the lease of its leaders that it is not paused.
  void start_noting_awake();
  void stop_upkeep() {
    upkeep_.cancel();
    lag_timer_.cancel();
    awake_timer_.cancel();
  }

  // `parts` are indexes into request.parts.
  using Indexes = absl::InlinedVector<uint32_t, 14>;
  // `first`: not one that has waited, and looks again. `watch` is told of the partitions' later changes.
  void fetch(std::shared_ptr<const ports::FetchRequest> request, Indexes parts, bool first,
             const std::shared_ptr<FetchWatch>& watch, ports::FetchDone done);

 private:
  std::shared_ptr<PartitionHost> host_;
  Table partitions_;
  absl::flat_hash_map<TopicPartition, std::shared_ptr<Partition>> by_id_;  // the same, for find()
  std::set<TopicPartition> offline_;
  io::Timer upkeep_;
  io::Timer lag_timer_;
  io::Timer awake_timer_;
};

}  // namespace moldau
