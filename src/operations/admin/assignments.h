// One view of where the replicas are and where they are going, to plan from while the cluster changes.
//
// Metadata comes from a broker, which lags, and the reassignments come from the controller. Read naively, a move that has just
// ended shows its old and new replicas together, and no reassignment that explains them. So the metadata is read before and
// after the controller's list, the second time once the broker has caught up. A partition is known if the list has it, or
// if both reads agree. The others are read again.
#pragma once
#include <optional>

#include "operations/admin/reassignments.h"

namespace moldau::client {

struct Assignments {
  // With the replicas that each partition has once its reassignment is complete.
  std::vector<TopicInfo> targets() const;

  std::vector<TopicInfo> topics;      // by name; a partition in `running` has its old and its new replicas
  std::vector<Reassignment> running;  // by topic and partition
  std::vector<Broker> brokers;        // those that are not fenced
  bool is_current = true;             // false: the broker has not caught up in time
};

// `source`: the broker to ask; nullopt: any.
Result<Assignments> read_assignments(Cluster& cluster, std::optional<BrokerId> source = std::nullopt);
// Also fails if the view is not current.
Result<Assignments> current_assignments(Cluster& cluster);

// check_moves() with the cluster's present state.
Result<std::vector<Error>> check_plan(Cluster& cluster, const Assignments& view,
                                      std::span<const ReassignmentWish> moves);
// With whether each is fenced. Before Kafka 4.0, those that are fenced cannot be listed.
Result<std::map<int32_t, bool>> registered_brokers(Cluster& cluster);

// Waits until the broker has applied all that the controller has committed by now. False: it has not, after a quarter of the
// cluster's timeout. A cluster that does not describe its quorum is taken to be current.
bool await_current_metadata(Cluster& cluster, std::optional<BrokerId> source = std::nullopt);

}  // namespace moldau::client
