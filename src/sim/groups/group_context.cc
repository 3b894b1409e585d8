#include "sim/groups/group_context.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"

namespace moldau::sim {

int32_t group_topic_index(std::string_view name) {
  const auto at = std::ranges::find(kGroupTopics, name);
  ASSERT(at != kGroupTopics.end(), "members subscribe to no other topic");
  return static_cast<int32_t>(at - kGroupTopics.begin());
}

GroupTopicSet GroupContext::draw_subscription() {
  if (machine.prng.chance(70)) return {0, 1};
  return {machine.prng.chance(70) ? 0 : 1};
}

std::set<GroupPartition> GroupContext::partitions_of(const GroupTopicSet& subscription) const {
  std::set<GroupPartition> partitions;
  for (const int32_t topic : subscription)
    for (int32_t index = 0; index < topics.at(static_cast<size_t>(topic)).partitions; ++index)
      partitions.insert({topic, index});
  return partitions;
}

void GroupContext::expect_retriable(std::string_view request, ErrorCode error) {
  if (!is_retriable(error))
    machine.report.violate("group error", fmt::format("{} got {}", request, error_name(error)));
}

}  // namespace moldau::sim
