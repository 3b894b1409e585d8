#include "coordinator/group/rebalance_history.h"

#include <gtest/gtest.h>

#include "coordinator/group/common/group_events.h"

namespace moldau {
namespace {

TEST(RebalanceHistory, KeepsTheLastEntriesOfEachGroup) {
  RebalanceHistory history(1 << 20);
  for (int32_t epoch = 1; epoch <= 20; ++epoch)
    history.add("g", {1000 + epoch, epoch, std::to_string(epoch)});
  history.add("h", {5, 1, "joined"});
  ASSERT_EQ(history.of("g").size(), RebalanceHistory::kMaxPerGroup);
  EXPECT_EQ(history.of("g").front().reason, "5");
  EXPECT_EQ(history.of("g").back().at_ms, 1020);
  EXPECT_TRUE(history.of("other").empty());
  history.forget("g");
  history.forget("other");
  EXPECT_TRUE(history.of("g").empty());
  EXPECT_EQ(history.of("h").size(), 1u);
  history.forget("h");
  EXPECT_EQ(history.bytes(), 0u);
}

TEST(RebalanceHistory, DropsTheGroupThatRebalancedLongestAgo) {
  constexpr size_t kMaxBytes = 10'000;
  RebalanceHistory history(kMaxBytes);
  for (int32_t i = 0; i < 100; ++i) {
    history.add(std::to_string(i), {i, 1, std::string(100, 'x')});
    history.add("busy", {i, i, "joined"});
    ASSERT_LE(history.bytes(), kMaxBytes);
  }
  EXPECT_EQ(history.of("busy").size(), RebalanceHistory::kMaxPerGroup);
  EXPECT_EQ(history.of("99").size(), 1u);
  EXPECT_TRUE(history.of("0").empty());
  history.add(std::string(kMaxBytes, 'g'), {0, 1, "joined"});
  EXPECT_LE(history.bytes(), kMaxBytes);
}

TEST(RebalanceHistory, ClientReasonIsShortenedBetweenCharacters) {
  std::string reason;
  for (int i = 0; i < 1000; ++i) reason += "\xc3\xa9";
  EXPECT_EQ(with_client_reason("left", reason), "left; client reason: \"" + reason.substr(0, 254) + "\"...");
  EXPECT_EQ(with_client_reason("left", ""), "left");
}

}  // namespace
}  // namespace moldau
