// The consumer protocol's subscriptions and assignments, as classic members embed them, and the leader's assignor.
#pragma once
#include "protocol/messages/join_group.h"
#include "sim/groups/group_context.h"

namespace moldau::sim {

std::string encode_subscription(const GroupContext& group, const GroupTopicSet& topics,
                                const std::set<GroupPartition>& owned, int32_t generation);

// Nullopt if the bytes are malformed. No bytes are an empty assignment.
std::optional<std::set<GroupPartition>> decode_assignment(const GroupContext& group, Bytes bytes);

// The encoded assignment of each member id. Partitions go to their topic's subscribers in turn. One that another member reports as
// owned goes to nobody, until that member has revoked it and joined again (KIP-429).
std::map<std::string, std::string> assign_partitions(GroupContext& group,
                                                     const protocol::JoinGroupResponse& joined);

}  // namespace moldau::sim
