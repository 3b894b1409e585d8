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
};

// The offsets that plan_reset() needs: the same number of queries for each partition, in the order of `names`.
std::vector<OffsetQuery> reset_queries(std::span<const TopicPartitionName> names, ResetTarget target);
// `found`: the results of reset_queries(). The new offsets are within the logs. Fails if a query has failed. Pure.
Result<std::vector<PlannedOffset>> plan_reset(std::span<const TopicPartitionName> names, ResetTarget target,
                                              const std::map<TopicPartitionName, int64_t>& committed,
                                              std::span<const FoundOffset> found);

}  // namespace moldau::client
