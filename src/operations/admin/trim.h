// Deletes the records of a topic before an offset or a time, in two steps, so that the user can confirm the plan.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "client/topics.h"

namespace moldau::client {

struct TrimPoint {  // neither: the end
  std::optional<int64_t> offset = {};
  std::optional<WallMs> time = {};
};

struct PartitionTrim {
  int64_t start = 0, new_start = 0, end = 0;
};
using TrimPlan = std::map<int32_t, PartitionTrim>;

Status check_trimmable(Cluster& cluster, const std::string& topic);
// No partitions: all.
Result<TrimPlan> plan_trim(Cluster& cluster, const TopicInfo& topic, std::set<int32_t> partitions,
                           const TrimPoint& point);
// Returns the partitions that failed. Stops if the topic's name has passed to another topic.
Result<std::map<int32_t, ErrorCode>> execute_trim(Cluster& cluster, const TopicInfo& topic,
                                                  const TrimPlan& plan);

}  // namespace moldau::client
