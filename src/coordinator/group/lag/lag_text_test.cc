#include "coordinator/group/lag/lag_text.h"
#include "coordinator/group/share/share_group.h"

#include <gtest/gtest.h>

#include <limits>

namespace moldau {
namespace {

constexpr Uuid kTopic{1, 1};
constexpr size_t kLimit = 1 << 20;

GroupSample group_at(std::string id, const std::vector<int64_t>& offsets) {
  GroupSample group{std::move(id), 2, {{"t", kTopic, {}}}};
  int32_t partition = 0;
  for (const int64_t offset : offsets)
    group.topics[0].offsets.push_back({PartitionId(partition++), Offset(offset)});
  return group;
}

HighWatermarks ends_at(const std::vector<int64_t>& offsets) {
  HighWatermarks out;
  int32_t partition = 0;
  for (const int64_t offset : offsets)
    out.emplace(TopicPartition{kTopic, PartitionId(partition++)}, Offset(offset));
  return out;
}

size_t occurrences(const std::string& text, std::string_view part) {
  size_t count = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

TEST(LagText, ShareLagLeavesOutFinishedRecordsAndUnknownOffsets) {
  GroupSample group = group_at("g", {3, 20, -1});
  group.share = std::make_shared<share_group::StatePartitions>();
  group.topics[0].offsets[0].finished = 2;
  group.topics[0].offsets[2].finished = -1;
  const std::string text = lag_text({group}, ends_at({10, 10, 10}), {}, kLimit);
  EXPECT_TRUE(text.contains("\nmoldau_share_lag{group=\"g\",partition=\"0\",topic=\"t\"} 5\n"));
  EXPECT_EQ(occurrences(text, "\nmoldau_share_lag"), 1U);
  EXPECT_EQ(occurrences(text, "\nkafka_consumergroup"), 0U);
}

TEST(LagText, AnUnknownHighWatermarkOmitsItsLagAndTheSum) {
  const std::string text = lag_text({group_at("g", {3, 4})}, ends_at({10}), {}, kLimit);
  EXPECT_TRUE(
      text.contains("\nkafka_consumergroup_lag{consumergroup=\"g\",partition=\"0\",topic=\"t\"} 7\n"));
  EXPECT_EQ(occurrences(text, "\nkafka_consumergroup_lag"), 1U);
  EXPECT_TRUE(text.contains("\nkafka_consumergroup_current_offset_sum{consumergroup=\"g\",topic=\"t\"} 7\n"));
  EXPECT_TRUE(text.contains("{reason=\"unknown_value\"} 3\n"));
}

TEST(LagText, ATopicsAgeIsThatOfItsOldestPartitionAndNeedsThemAll) {
  const auto at = [](int32_t partition, int64_t offset) {
    return ports::ConsumerPosition{{kTopic, PartitionId(partition)}, Offset(offset)};
  };
  const std::string text = lag_text(
      {group_at("behind", {3, 4, 10}), group_at("done", {10, 10, 10}), group_at("unknown", {3, 5, 10})},
      ends_at({10, 10, 10}), {{at(0, 3), 1500}, {at(1, 4), 62'500}}, kLimit);
  EXPECT_TRUE(text.contains("_age_seconds{consumergroup=\"behind\",topic=\"t\"} 62.5\n")) << text;
  EXPECT_TRUE(text.contains("_age_seconds{consumergroup=\"done\",topic=\"t\"} 0\n"));
  EXPECT_EQ(occurrences(text, "_age_seconds{"), 2U);
}

TEST(LagText, ASumThatOverflowsIsOmitted) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  EXPECT_EQ(occurrences(lag_text({group_at("g", {kMax, kMax})}, ends_at({0, 0}), {}, kLimit), "_sum{"), 0U);
}

TEST(LagText, GroupIdsBecomeValidAndDistinctLabels) {
  const std::string text =
      lag_text({group_at("\xff\"", {1}), group_at("a\n", {2}), group_at("a\\n", {3})}, {}, {}, kLimit);
  EXPECT_TRUE(text.contains(R"(_members{consumergroup="\\xff\""} 2)")) << text;
  EXPECT_EQ(occurrences(text, "_members{"), 2U);
  EXPECT_TRUE(text.contains(R"(_sum{consumergroup="a\\n",topic="t"} 3)"));
}

TEST(LagText, SumsRemainWhenPartitionsExceedTheSizeLimit) {
  std::vector<GroupSample> groups;
  groups.reserve(2000);
  for (int i = 0; i < 2000; ++i) groups.push_back(group_at(std::to_string(i), std::vector<int64_t>(100, 1)));
  const std::string text = lag_text(groups, ends_at(std::vector<int64_t>(100, 3)), {}, kLimit);
  EXPECT_LT(text.size(), 2 * kLimit);
  EXPECT_EQ(occurrences(text, "topic=\"t\"} 200\n"), 2000U);
  const size_t written = occurrences(text, "partition=");
  EXPECT_GT(written, 0U);
  EXPECT_TRUE(text.contains("{reason=\"size_limit\"} " + std::to_string(400'000 - written) + "\n"));
}

TEST(LagText, OffsetsOfUnknownTopicsAreDropped) {
  std::vector<GroupSample> groups{group_at("g", {1})};
  EXPECT_TRUE(resolve_partitions(groups, ClusterImage()).empty());
  EXPECT_TRUE(groups[0].topics.empty());
}

}  // namespace
}  // namespace moldau
