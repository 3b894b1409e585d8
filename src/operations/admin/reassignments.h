// Reassignments of partitions: begun, cancelled, and how far those are that run.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "client/topics.h"

namespace moldau::protocol {
struct ListPartitionReassignmentsResponse;
}  // namespace moldau::protocol

namespace moldau::client {

struct Reassignment {
  std::string topic;
  int32_t partition = 0;
  std::vector<int32_t> replicas, adding, removing;
};
// Those that run, by topic and partition.
Result<std::vector<Reassignment>> running_reassignments(Cluster& cluster);
// Through one broker, which without an active controller would hold the request for a minute. `only`: null for all partitions.
Result<std::vector<Reassignment>> running_reassignments(Cluster& cluster, BrokerId broker, Duration limit,
                                                        const TopicInfo* only = nullptr);
Result<std::vector<Reassignment>> read_reassignments(
    const protocol::ListPartitionReassignmentsResponse& response);

// By topic: the replicas of its first partition, without those that a reassignment is adding, as Kafka's tool counts. If the
// controller does not list the reassignments in time, or the user may not see them, all replicas count.
std::map<std::string, size_t> replication_factors(Cluster& cluster, std::span<const TopicInfo> topics,
                                                  const std::set<BrokerId>& unresponsive);

struct ReassignmentWish {
  std::string topic;
  int32_t partition = 0;
  std::optional<std::vector<int32_t>> replicas;  // nullopt: what runs is cancelled
};
struct ReassignmentAnswer {
  ErrorCode error = ErrorCode::kNone;
  std::string message;  // a sentence; empty without an error
};
// One answer a wish, in their order; wishes name each partition once. Before Kafka 4.1, a change of the factor is always allowed.
Result<std::vector<ReassignmentAnswer>> alter_reassignments(Cluster& cluster,
                                                            std::span<const ReassignmentWish> wishes,
                                                            bool allow_replication_factor_change);

struct ReplicaSize {
  int64_t bytes = 0;
  int64_t lag = 0;  // records behind what is known to be committed
};
using ReplicaSizes =
    std::map<std::tuple<std::string, int32_t, int32_t>, ReplicaSize>;  // topic, partition, broker
// Of each replica that is kept or comes; without those of brokers that can't be asked.
// Waits for the cluster's short timeout. Skips the brokers in `unresponsive`, and adds those that do not respond.
Result<ReplicaSizes> replica_sizes(Cluster& cluster, std::span<const Reassignment> of,
                                   std::set<BrokerId>& unresponsive);

struct CopyProgress {
  int64_t copied_bytes = 0, total_bytes = 0;  // of all replicas that are being added
};
// A replica without a size has copied nothing. nullopt: `partition` is null, or its leader's size is unknown. Pure.
std::optional<CopyProgress> copy_progress(const Reassignment& reassignment, const PartitionInfo* partition,
                                          const ReplicaSizes& sizes);

}  // namespace moldau::client
