// What the brokers' replicas and directories use, from one round of DescribeLogDirs.
#pragma once
#include "absl/container/flat_hash_map.h"
#include "client/topics.h"
#include "operations/admin/log_dir_moves.h"
#include "protocol/messages/describe_log_dirs.h"

namespace moldau::client {

struct ReplicaUsage {
  using Replica = protocol::DescribeLogDirsResponse::DescribeLogDirsPartition;
  struct Disk {
    int64_t total_bytes = -1, usable_bytes = -1;  // -1: unknown
  };

  const Replica* find(const std::string& topic, int32_t partition, int32_t broker) const;
  // Of the largest replica. Unknown unless one that is in sync has reported.
  std::optional<int64_t> size_of(const std::string& topic, const PartitionInfo& partition) const;
  std::optional<int64_t> size_of(const TopicInfo& topic) const;  // the sum of those
  // Over all replicas but placeholders. Unknown unless each has reported the field.
  std::optional<int64_t> sum(const std::string& topic, std::span<const PartitionInfo> partitions,
                             int64_t Replica::*field) const;

  using OfTopic =
      std::vector<std::pair<std::pair<int32_t, int32_t>, Replica>>;  // sorted by partition and broker
  absl::flat_hash_map<std::string, OfTopic> replicas;
  std::map<int32_t, std::vector<Disk>> disks;  // by broker: those that take new replicas
  std::map<int32_t, Error> failures;           // by broker
};

// Asks the brokers that `cluster` has learnt.
ReplicaUsage read_replica_usage(Cluster& cluster, Duration limit,
                                const protocol::DescribeLogDirsRequest& request = {.topics = std::nullopt});
// With one topic, it asks only for that.
ReplicaUsage read_replica_usage(Cluster& cluster, Duration limit, std::span<const TopicInfo> topics);

}  // namespace moldau::client
