// Replication throttles for reassignments (KIP-73), with the configuration keys that kafka-reassign-partitions uses.
#pragma once
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "operations/admin/reassignments.h"

namespace moldau::client {

struct ThrottlePlan {
  struct Replicas {
    std::string leaders, followers;  // "partition:broker,...": the sources and the destinations of the copies
  };
  std::map<std::string, Replicas> topics;
  std::set<int32_t> brokers;
};

// Covers the running reassignments and the new `targets`, which replace those of the same partition. `topics` are sorted by
// name. Pure.
ThrottlePlan plan_throttles(const std::vector<TopicInfo>& topics, std::span<const Reassignment> running,
                            std::span<const ReassignmentWish> targets);

// The throttle keys that are set on a broker or a topic itself, with their values.
using ThrottleKeys = std::map<std::string, std::string, std::less<>>;

// The rates of those active brokers that are in `only`, or of all if it is null. Waits for the cluster's short timeout.
// Skips the brokers in `unresponsive`, and adds those that do not respond. Fails if the user may not describe the configuration.
Result<std::map<int32_t, ThrottleKeys>> read_throttle_rates(Cluster& cluster, const std::set<int32_t>* only,
                                                            std::set<BrokerId>& unresponsive);
std::optional<int64_t> lowest_throttle_rate(const std::map<int32_t, ThrottleKeys>& brokers);

// For each move, whether its topic's list has its new replicas. Nullopt: the list cannot be read.
std::vector<std::optional<bool>> find_throttled(Cluster& cluster, std::span<const Reassignment> running);

// The keys that set_throttles() may have changed, as they were before.
struct FormerThrottles {
  std::map<int32_t, ThrottleKeys> brokers;
  std::map<std::string, ThrottleKeys> topics;
};

// Call it before the reassignments start. `rate` is in bytes per second, for each broker and direction.
// `former` is filled also if the call fails.
Status set_throttles(Cluster& cluster, std::span<const ReassignmentWish> targets, int64_t rate,
                     FormerThrottles* former = nullptr);
// Undoes set_throttles(). Continues after a failure, and returns the first one.
Status restore_throttles(Cluster& cluster, const FormerThrottles& former);

// The rate of moves between log directories.
Status set_log_dir_throttle(Cluster& cluster, const std::set<int32_t>& brokers, int64_t rate);
Status remove_log_dir_throttle(Cluster& cluster);

// For a command that waits for its moves: sets the throttle again if some of it is missing. Another command may have removed
// it just before these moves started, or a broker was down.
Status keep_throttles(Cluster& cluster, std::span<const Reassignment> own, int64_t rate);

// By topic and partition: the brokers that a move is known to involve.
using MovedPartitions = std::map<std::pair<std::string, int32_t>, std::vector<int32_t>>;
// What Moldau's controller does when a move ends (controller/healing/user_throttles.h): for Apache Kafka, for moves that did not
// start, and so that a command returns with its throttle gone. Partitions that still move keep theirs.
// A rate that other lists use goes back to its value in `former`.
Status end_throttles(Cluster& cluster, MovedPartitions own,
                     const std::map<int32_t, ThrottleKeys>& former = {});
std::map<int32_t, ThrottleKeys> known_throttle_rates(Cluster& cluster);  // of the brokers that tell them

// Deletes the rates and the replica lists that no running reassignment uses, except the list "*", which no tool sets. That
// includes the rates of brokers that are down, except in a cluster of Apache Kafka. false: reassignments are running.
Result<bool> remove_throttles(Cluster& cluster);

}  // namespace moldau::client
