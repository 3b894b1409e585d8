// PartitionHost: what the partitions of a lane share. Owner: the lane. They hold it: a partition may outlive its lane's
// table by a work in the pool.
#pragma once
#include <absl/container/btree_map.h>

#include <functional>
#include <memory>
#include <string>

#include "io/blocking_pool.h"
#include "log/log.h"
#include "metrics/traffic.h"
#include "record/produce_validator.h"
#include "replication/broker_view.h"
#include "replication/leader.h"
#include "replication/partition/delayed_removals.h"
#include "replication/partition/replication_quota.h"

namespace moldau {

struct PartitionHost {
  io::Lane& lane;
  io::BlockingPool& pool;
  io::Logger& logger;
  BrokerId self;
  FileCache files;
  ProduceValidator validator{};
  DelayedRemovals removals{lane};
  void remove_later(std::unique_ptr<SegmentRemoval> files, int64_t delay_ms);
  // A partition's log can't be written any more; called on the lane, perhaps more than once.
  std::function<void(const TopicPartition&, const Error&)> on_broken{};
  // There was no room for what it should have appended; called on the lane, each time.
  std::function<void(const TopicPartition&, const Error&)> on_no_room{};
  std::function<void(const TopicPartition&)> on_room{};  // with its first append after that
  uint64_t news =
      0;  // grows with all that a fetch tells of the lane's partitions, and with all that changes who counts
  metrics::ProduceTraffic traffic{};  // of all its partitions, those that are gone too

  // ---- with other brokers
  std::shared_ptr<const BrokerView> brokers = std::make_shared<NoBrokers>();
  Duration max_lag = std::chrono::seconds(30);  // replica.lag.time.max.ms
  bool shutting_down = false;                   // leaders take their partitions to slack 0
  // When followers whose fetches rest (ports::FetchRest) have asked last.
  absl::btree_map<BrokerId, Instant> rests{};
  // Asks the controller for a change of the ISR; its answer comes to the partition's on_isr_answer.
  std::function<void(const TopicPartition&, IsrChange)> propose{};
  std::shared_ptr<ReplicationQuota> leader_quota{};  // of what followers fetch; null: none
  // Tries to write all checkpoint files; `done` on the lane, after Partition::on_checkpoint has reported the outcome.
  std::function<void(io::Task done)> checkpoint{};
};

}  // namespace moldau
