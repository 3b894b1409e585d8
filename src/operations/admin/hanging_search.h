// Searches a cluster for hanging transactions (KIP-664).
#pragma once
#include <optional>
#include <set>
#include <vector>

#include "client/cluster.h"
#include "operations/admin/hanging.h"

namespace moldau::client {

// Those whose last record is older than `written_before`, as the leaders report them, or else `replica`.
// A transaction whose transactional id is hidden by ACLs looks like a hanging one.
Result<std::vector<OpenTransaction>> find_hanging_transactions(Cluster& cluster,
                                                               const std::set<TopicPartitionName>& partitions,
                                                               std::optional<BrokerId> replica,
                                                               WallMs written_before);

// The same for a routine check of many partitions. It asks only for the producers of partitions whose consumers wait for a
// transaction. It leaves out the topics that the user may not read, and finds nothing if transactional ids may be hidden.
Result<std::vector<OpenTransaction>> survey_hanging_transactions(
    Cluster& cluster, const std::vector<TopicPartitionName>& partitions, WallMs written_before);

}  // namespace moldau::client
