// Computes the offsets to which a group is reset.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "client/groups.h"
#include "client/topics.h"

namespace moldau::client {

enum class ResetTo { kLogStart, kLogEnd, kOffset, kShift, kTime };
struct ResetTarget {
  ResetTo to = ResetTo::kShift;
  int64_t value = 0;  // the offset, the distance or the time
};

struct PlannedOffset {
  TopicPartitionName name;
  std::optional<int64_t> before;
  int64_t after = 0, end = 0;
  int64_t skipped = 0;  // offsets that the group has yet to read, and then never reads
};

// For a reset of a whole group: the partitions of its offsets, and unless the target is relative to these, all that it is to read.
// Those that no longer exist are left out.
Result<std::vector<TopicPartitionName>> partitions_to_reset(Cluster& cluster, const GroupInfo& group,
                                                            const GroupOffsets& offsets, ResetTarget target);
// A reset by time is meant to replay. One sentence if it skips unread records instead. Pure.
std::vector<std::string> losses_by_reset(std::span<const PlannedOffset> plans, ResetTarget target);

// The offsets that plan_reset() needs: the same number of queries for each partition, in the order of `names`.
std::vector<OffsetQuery> reset_queries(std::span<const TopicPartitionName> names, ResetTarget target);
// `found`: the results of reset_queries(). The new offsets are within the logs. Fails if a query has failed. Pure.
Result<std::vector<PlannedOffset>> plan_reset(std::span<const TopicPartitionName> names, ResetTarget target,
                                              const std::map<TopicPartitionName, int64_t>& committed,
                                              std::span<const FoundOffset> found);

}  // namespace moldau::client
