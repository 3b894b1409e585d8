// The brokers of a cluster, and how many partitions they carry.
#pragma once
#include <map>

#include "client/cluster.h"
#include "protocol/messages/describe_cluster.h"

namespace moldau::client {

// The brokers are sorted by id, and include the fenced ones. `subject` starts the message of a broker's error.
Result<Reply<protocol::DescribeClusterResponse>> describe_cluster(Cluster& cluster, std::string_view subject);

// The user's, as bits by AclOperation (KIP-430).
Result<int32_t> cluster_operations(Cluster& cluster);

struct PartitionTotals {
  int64_t topics = 0, internal_topics = 0, partitions = 0, under_replicated = 0, without_leader = 0;
  int64_t placeholders = 0;
  int64_t lacking_only_placeholders = 0;  // of the under-replicated partitions
  std::map<BrokerId, int64_t> leaders, replicas;
};
Result<PartitionTotals> count_partitions(Cluster& cluster);

}  // namespace moldau::client
