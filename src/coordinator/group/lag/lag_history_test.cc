#include "coordinator/group/lag/lag_history.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

class LagHistoryTest : public ::testing::Test {
 protected:
  static GroupSample group(std::string id, int64_t offset) {
    const GroupSample::Committed committed{PartitionId(0), Offset(offset)};
    return {std::move(id), 0, {{"open", Uuid{1, 1}, {committed}}, {"secret", Uuid{1, 1}, {committed}}}};
  }
  void sample(std::vector<GroupSample> groups) {
    history_ = history_.with_sample(now_ += std::chrono::minutes(1), std::move(groups), ends_);
  }
  std::vector<LagHistory::Point> points(std::string_view id, std::string_view hidden = "") const {
    return history_.of(id, [hidden](std::string_view topic) { return topic != hidden; });
  }

  LagHistory history_;
  Instant now_{};
  HighWatermarks ends_{{TopicPartition{Uuid{1, 1}, PartitionId(0)}, Offset(100)}};
};

TEST_F(LagHistoryTest, KeepsTheLastSamplesOfTheVisibleTopics) {
  for (int offset = 1; offset <= 70; ++offset) sample({group("g", offset)});
  ASSERT_EQ(points("g").size(), LagHistory::kSamples);
  EXPECT_EQ(points("g").front().lag, 2 * 89);
  EXPECT_EQ(points("g").back().at, now_);
  EXPECT_EQ(points("g", "secret").back().lag, 30);
  ends_.clear();
  sample({group("g", 1)});
  EXPECT_EQ(points("g").back().lag, std::nullopt);
  sample({});
  sample({group("g", 1)});
  EXPECT_EQ(points("g").size(), 1U);
}

TEST_F(LagHistoryTest, GroupsWithMembersComeFirstAtTheLimit) {
  std::vector<GroupSample> groups;
  for (int id = 1000; id < 2000; ++id) groups.push_back(group(std::to_string(id), 0));
  groups.back().members = 1;
  sample(groups);
  EXPECT_EQ(points("1999").size(), 1U);
  EXPECT_TRUE(points("1998").empty());
}

}  // namespace
}  // namespace moldau
