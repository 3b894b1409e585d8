#include "coordinator/group/assignor/assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>

namespace moldau::assignor {
namespace {

Uuid topic_id(size_t n) {
  return {7, n + 1};
}

std::vector<int32_t> numbers(const Assignment& assignment) {
  std::vector<int32_t> out;
  out.reserve(assignment.size());
  for (const TopicPartition& partition : assignment) out.push_back(partition.partition.value);
  return out;
}

bool subscribes(const Group& group, size_t member, const Uuid& topic) {
  return std::ranges::count(group.subscriptions[group.members[member].subscription], topic, &Topic::id) > 0;
}

void expect_complete(const Group& group, const std::vector<Assignment>& result) {
  std::map<TopicPartition, int> owners;
  for (const Member& member : group.members)
    for (const Topic& topic : group.subscriptions[member.subscription])
      for (int32_t p = 0; p < topic.partitions; ++p) owners[{topic.id, PartitionId(p)}] = 0;
  for (size_t i = 0; i < result.size(); ++i) {
    EXPECT_TRUE(std::ranges::is_sorted(result[i]));
    for (const TopicPartition& partition : result[i]) {
      ASSERT_TRUE(subscribes(group, i, partition.topic_id) && owners.contains(partition));
      ++owners[partition];
    }
  }
  for (const auto& [partition, count] : owners) ASSERT_EQ(count, 1);
}

TEST(RangeAssignor, CoPartitionsTopicsAndPutsStaticMembersFirst) {
  const Group group{{{{topic_id(0), 5}, {topic_id(1), 5}}}, {{"a"}, {"z", "second"}, {"y", "first"}}};
  const auto result = assign_range(group);
  EXPECT_EQ(numbers(result[2]), (std::vector{0, 1, 0, 1}));
  EXPECT_EQ(numbers(result[1]), (std::vector{2, 3, 2, 3}));
  EXPECT_EQ(numbers(result[0]), (std::vector{4, 4}));
}

TEST(UniformAssignor, MovesOnlyTheShareOfANewMemberInALargeGroup) {
  Group group{{{}}, std::vector<Member>(999)};
  for (size_t i = 0; i < 100; ++i) group.subscriptions[0].push_back({topic_id(i), 100});
  const auto before = assign_uniform(group);
  for (size_t i = 0; i < before.size(); ++i) group.members[i].previous = &before[i];
  group.members.emplace_back();
  const auto after = assign_uniform(group);
  for (const Assignment& assignment : after) ASSERT_EQ(assignment.size(), 10u);
  for (size_t i = 0; i < before.size(); ++i) ASSERT_TRUE(std::ranges::includes(before[i], after[i]));
}

TEST(Assignors, CoverRandomSubscriptionsAndUniformLeavesNoUsefulMove) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    std::vector<Assignment> previous;
    for (int round = 0; round < 4; ++round) {
      Group group{std::vector<std::vector<Topic>>(1 + random() % 4), std::vector<Member>(1 + random() % 9)};
      for (size_t t = 0; t < 5; ++t) {
        const Topic topic{topic_id(t), static_cast<int32_t>(random() % 12)};
        for (auto& subscription : group.subscriptions)
          if (random() % 3 != 0) subscription.push_back(topic);
      }
      for (size_t i = 0; i < group.members.size(); ++i) {
        group.members[i].subscription = random() % group.subscriptions.size();
        if (i < previous.size()) group.members[i].previous = &previous[i];
      }
      expect_complete(group, assign_range(group));
      std::vector<Assignment> result = assign_uniform(group);
      expect_complete(group, result);
      for (const Assignment& more : result)
        for (size_t i = 0; i < result.size(); ++i)
          for (const TopicPartition& partition : more)
            ASSERT_FALSE(more.size() >= result[i].size() + 2 && subscribes(group, i, partition.topic_id));
      for (size_t i = 0; i < result.size(); ++i) group.members[i].previous = &result[i];
      ASSERT_EQ(assign_uniform(group), result);
      previous = std::move(result);
    }
  }
}

}  // namespace
}  // namespace moldau::assignor
