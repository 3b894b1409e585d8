// Changes a group that has no members. Each function sends one request to the group's coordinator.
#pragma once
#include "client/groups.h"

namespace moldau::client {

using PartitionErrors = std::map<TopicPartitionName, ErrorCode>;

// Committed offsets, or a share group's start offsets. A failure of the call leaves open whether they were stored.
Result<PartitionErrors> store_offsets(Cluster& cluster, const GroupInfo& group,
                                      const std::map<TopicPartitionName, int64_t>& offsets);
// The coordinator's answer, likewise.
Result<ErrorCode> delete_group(Cluster& cluster, BrokerId coordinator, const std::string& group);
// Of a group that is not a share group. Waits for a coordinator that moves.
Result<PartitionErrors> delete_offsets(Cluster& cluster, const std::string& group,
                                       std::span<const TopicPartitionName> partitions);

}  // namespace moldau::client
