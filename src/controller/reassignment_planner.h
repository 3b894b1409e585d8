// Reassignment of partitions (KIP-455): AlterPartitionReassignments (versions 0-1), ListPartitionReassignments
// (version 0). How one goes on and completes: partition_change.h.
#pragma once
#include <set>

#include "controller/state/controller_view.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/list_partition_reassignments.h"

namespace moldau {

// Each partition by itself; one with an error changes nothing, the others do, in one batch. A second target
// replaces the first one. Placeholders are among the replicas to be removed. Without replicas it is cancelled.
// UNKNOWN_TOPIC_OR_PARTITION; INVALID_REPLICA_ASSIGNMENT for the target, or a cancellation that would need an
// unclean election that the topic doesn't allow; INVALID_REPLICATION_FACTOR if it may not change;
// NO_REASSIGNMENT_IN_PROGRESS where there is nothing to cancel; REQUEST_TIMED_OUT for a cancellation that is ahead
// of the reports. Of the whole: POLICY_VIOLATION for too many.
Result<Plan<protocol::AlterPartitionReassignmentsResponse>> plan_reassignments(
    const ControllerView& view, const protocol::AlterPartitionReassignmentsRequest& request);

// The replicas for which the request gives up other copies. A dead broker stays in the ISR until it is fenced,
// so only a heartbeat that follows the request shows that they have the records.
std::set<BrokerId> brokers_relied_on(const ClusterImage& image,
                                     const protocol::AlterPartitionReassignmentsRequest& request);

// Whether a cancellation in the request lacks such a heartbeat. Unlike a new target, it cannot complete later.
bool is_ahead_of_reports(const ControllerView& view,
                         const protocol::AlterPartitionReassignmentsRequest& request);

// Completes those of these partitions' reassignments that wait for nothing. Usually the change of the ISR that allows it
// does so, but a lower quorum.required.acks or min.insync.replicas allows it without any change of the partition.
OwnPlan plan_reassignment_completions(const ControllerView& view,
                                      std::span<const TopicPartition> reassigning);

// Those in progress, of the named partitions or of all; who isn't, or isn't there, isn't listed.
Plan<protocol::ListPartitionReassignmentsResponse> list_reassignments(
    const ClusterImage& image, const protocol::ListPartitionReassignmentsRequest& request);

}  // namespace moldau
