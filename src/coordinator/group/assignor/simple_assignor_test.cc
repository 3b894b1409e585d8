#include "coordinator/group/assignor/simple_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

namespace moldau::assignor {
namespace {

constexpr Uuid kSharedA{1, 1}, kSharedB{1, 2};

Assignment shared_partitions(int32_t of_a, int32_t of_b) {
  Assignment out;
  out.reserve(of_a + of_b);
  for (int32_t p = 0; p < of_a; ++p) out.push_back({kSharedA, PartitionId(p)});
  for (int32_t p = 0; p < of_b; ++p) out.push_back({kSharedB, PartitionId(p)});
  return out;
}

std::vector<Assignment> share_among(size_t count, const Assignment& partitions,
                                    const std::vector<Assignment>& previous) {
  std::vector<SharingMember> members(count, {{kSharedA, kSharedB}});
  for (size_t m = 0; m < std::min(count, previous.size()); ++m) members[m].previous = &previous[m];
  return assign_simple(members, partitions);
}

TEST(SimpleAssignor, IsBalancedAndStableAfterAnyChangeOfSize) {
  std::vector<Assignment> result;
  for (size_t step = 0; step < 23 * 29; ++step) {  // every pair of sizes once
    const size_t members = 1 + step * 7 % 23, count = 1 + step * 11 % 29;
    SCOPED_TRACE(step);
    const Assignment partitions =
        shared_partitions(static_cast<int32_t>(count / 2), static_cast<int32_t>(count - count / 2));
    result = share_among(members, partitions, result);
    const size_t sharing = (members + count - 1) / count;
    std::map<TopicPartition, size_t> readers;
    for (const Assignment& assigned : result) {
      EXPECT_EQ(std::ranges::adjacent_find(assigned), assigned.end());
      EXPECT_LE(assigned.size() - sharing * count / members, 1U);
      for (const TopicPartition& id : assigned) ++readers[id];
    }
    for (const TopicPartition& id : partitions) EXPECT_EQ(readers[id], sharing);
    EXPECT_EQ(readers.size(), count);
    ASSERT_EQ(share_among(members, partitions, result), result);
  }
}

TEST(SimpleAssignor, MovesPartitionsOnlyToANewMember) {
  const Assignment partitions = shared_partitions(5000, 5000);
  const auto before = share_among(199, partitions, {});
  const auto after = share_among(200, partitions, before);
  for (size_t m = 0; m < before.size(); ++m) EXPECT_TRUE(std::ranges::includes(before[m], after[m]));
  EXPECT_EQ(after.back().size(), 50U);
}

TEST(SimpleAssignor, RespectsSubscriptions) {
  const auto result =
      assign_simple({{{kSharedA}}, {{kSharedA, kSharedB}}, {{Uuid{9, 9}}}}, shared_partitions(1, 2));
  EXPECT_EQ(result, (std::vector<Assignment>{shared_partitions(1, 0), shared_partitions(1, 2), {}}));
}

}  // namespace
}  // namespace moldau::assignor
