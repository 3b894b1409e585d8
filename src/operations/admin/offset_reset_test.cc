#include "operations/admin/offset_reset.h"

#include <gtest/gtest.h>

#include "operations/admin/group_lag.h"

namespace moldau::client {
namespace {

// In a log from offset 10 to 50.
int64_t reset_result(ResetTarget target, std::optional<int64_t> before, int64_t at_time = -1) {
  const std::vector<TopicPartitionName> names{{"t", 0}};
  std::vector<FoundOffset> found;
  for (const OffsetQuery& query : reset_queries(names, target))
    found.push_back({.offset = query.timestamp == kEarliest ? 10
                               : query.timestamp == kLatest ? 50
                                                            : at_time});
  std::map<TopicPartitionName, int64_t> committed;
  if (before) committed[names[0]] = *before;
  return plan_reset(names, target, committed, found).value().at(0).after;
}

TEST(GroupReset, NewOffsetsStayWithinTheLog) {
  EXPECT_EQ(reset_result({ResetTo::kLogStart}, 20), 10);
  EXPECT_EQ(reset_result({ResetTo::kLogEnd}, 20), 50);
  EXPECT_EQ(reset_result({ResetTo::kOffset, 3}, 20), 10);
  EXPECT_EQ(reset_result({ResetTo::kOffset, INT64_MAX}, 20), 50);
  EXPECT_EQ(reset_result({ResetTo::kShift, -5}, 20), 15);
  EXPECT_EQ(reset_result({ResetTo::kShift, -5}, std::nullopt), 45);
  EXPECT_EQ(reset_result({ResetTo::kShift, INT64_MAX}, 20), 50);
  EXPECT_EQ(reset_result({ResetTo::kShift, INT64_MIN}, 20), 10);
}

TEST(GroupReset, TimeAfterTheLastRecordIsTheEnd) {
  EXPECT_EQ(reset_result({ResetTo::kTime, 1000}, 20), 50);
  EXPECT_EQ(reset_result({ResetTo::kTime, -1}, 20, 12), 12);
}

TEST(GroupReset, FailedLookupNamesThePartition) {
  const std::vector<TopicPartitionName> names{{"t", 0}, {"t", 1}};
  const std::vector<FoundOffset> found{
      {.offset = 0}, {.offset = 5}, {.offset = 0}, {ErrorCode::kLeaderNotAvailable}};
  EXPECT_EQ(plan_reset(names, {ResetTo::kLogEnd}, {}, found).error().message, "t-1: LEADER_NOT_AVAILABLE");
}

TEST(GroupLag, CoversAssignedAndCommittedPartitions) {
  const GroupInfo group{.members = {{}, {.assignment = {{"t", {1, 2}}}}}};
  const auto partitions = partitions_of_group(group, {{{{"t", 0}, 7}, {{"t", 1}, 8}}});
  ASSERT_EQ(partitions.size(), 3U);
  EXPECT_FALSE(partitions.at({"t", 0}).member);
  EXPECT_EQ(partitions.at({"t", 1}).member, 1U);
  EXPECT_EQ(partitions.at({"t", 1}).committed, 8);
  EXPECT_FALSE(partitions.at({"t", 2}).committed);
}

TEST(GroupLag, NamesPositionsOutsideTheLog) {
  const auto at = [](std::optional<int64_t> offset) {
    return PartitionLag{.name = {"t", 0}, .offset = offset, .lag = std::nullopt, .start = 10, .end = 50};
  };
  EXPECT_EQ(at(std::nullopt).odd_position(), "none");
  EXPECT_EQ(at(7).odd_position(), "before_start");
  EXPECT_EQ(at(7).missed(), 3);
  EXPECT_EQ(at(50).odd_position(), "");
  EXPECT_EQ(at(INT64_MAX).odd_position(), "beyond_end");
}

}  // namespace
}  // namespace moldau::client
