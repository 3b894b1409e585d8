#include "sim/groups/group_context.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"

namespace moldau::sim {

int32_t GroupContext::topic_index(std::string_view name) const {
  const auto at = std::ranges::find(topics, name, &KnownTopic::name);
  ASSERT(at != topics.end(), "members subscribe to no other topic");
  return static_cast<int32_t>(at - topics.begin());
}

GroupTopicSet GroupContext::draw_subscription() {
  if (topics.size() == 1) return {0};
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
  const bool is_usual = error == ErrorCode::kNetworkException || error == ErrorCode::kNotCoordinator ||
                        error == ErrorCode::kCoordinatorNotAvailable ||
                        error == ErrorCode::kCoordinatorLoadInProgress ||
                        error == ErrorCode::kUnknownTopicOrPartition;
  if (steady ? !is_usual : !is_retriable(error))
    machine.report.violate("group error", fmt::format("{} got {}", request, error_name(error)));
}

bool GroupContext::must_rejoin_after(std::string_view heartbeat, ErrorCode error) {
  switch (error) {
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kFencedMemberEpoch:
    case ErrorCode::kFencedInstanceId:  // by a late request of its predecessor
    case ErrorCode::kGroupIdNotFound:   // the group has become a classic one without it
      return true;
    case ErrorCode::kUnreleasedInstanceId:  // until the session of its predecessor ends
    case ErrorCode::kUnsupportedVersion:    // until the broker has seen the feature level
      return false;
    default: expect_retriable(heartbeat, error); return false;
  }
}

void GroupContext::report_ledger_faults() const {
  for (const auto& [rule, text] : ledger.faults()) machine.report.violate(rule, text);
}

}  // namespace moldau::sim
