#include "replication/partition_defence.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

PartitionDefence restarted_leader() {
  PartitionDefence defence;
  defence.on_start(Offset(10));
  defence.observe(ConflictStanding::kDefends, true, true);
  return defence;
}

TEST(Defence, OnlyADecisionPermitsATruncationBelowTheHighWatermark) {
  const auto judge = [](ConflictStanding standing) {
    return judge_truncation({.to = Offset(4), .high_watermark = Offset(5), .standing = standing});
  };
  EXPECT_EQ(judge(ConflictStanding::kDefends), Truncation::kReport);
  EXPECT_EQ(judge(ConflictStanding::kInConflict), Truncation::kRefuse);
  EXPECT_EQ(judge(ConflictStanding::kMayTruncate), Truncation::kPermitted);
  EXPECT_EQ(judge(ConflictStanding::kUnsupported), Truncation::kForced);
}

TEST(Defence, ATailIsKeptIfTheHighWatermarkMayBeOld) {
  EXPECT_EQ(judge_truncation({Offset(5), Offset(5)}), Truncation::kDiscard);
  EXPECT_EQ(judge_truncation({.to = Offset(5), .high_watermark = Offset(5), .is_complete = false}),
            Truncation::kKeep);
}

TEST(Defence, DamagedOrCompactedRecordsAreKeptButNotDefended) {
  for (const auto field : {&TruncationDemand::is_damaged, &TruncationDemand::may_be_compacted}) {
    TruncationDemand demand{Offset(4), Offset(5)};
    demand.*field = true;
    EXPECT_EQ(judge_truncation(demand), Truncation::kKeep);
  }
}

TEST(Defence, ALeaderIsAccusedForOneEpoch) {
  PartitionDefence defence = restarted_leader();
  EXPECT_TRUE(defence.on_diverging(LeaderEpoch(3), Offset(20), {.defends = true}));
  EXPECT_FALSE(defence.on_diverging(LeaderEpoch(3), Offset(20), {.defends = true}));
  EXPECT_TRUE(defence.is_accused(LeaderEpoch(3)));
  EXPECT_FALSE(defence.is_accused(LeaderEpoch(4)));
  defence.observe(ConflictStanding::kUnsupported, true, true);  // no controller would end the epoch
  EXPECT_FALSE(defence.is_accused(LeaderEpoch(3)));
}

TEST(Defence, ALeaderYieldsToALongerLogOnceAndOnlyBeforeItAppends) {
  EXPECT_FALSE(restarted_leader().on_diverging(LeaderEpoch(3), Offset(11), {.is_longer = true}));
  PartitionDefence defence = restarted_leader();
  EXPECT_TRUE(defence.on_diverging(LeaderEpoch(3), Offset(10), {.is_longer = true}));
  EXPECT_FALSE(defence.on_diverging(LeaderEpoch(5), Offset(10), {.is_longer = true}));
}

TEST(Defence, OnlyTheLastLeadersOwnRecordsAreKnownAsUncommitted) {
  PartitionDefence defence;
  defence.on_lead(LeaderEpoch(3), Offset(10));
  defence.on_lead(LeaderEpoch(4), Offset(12));
  EXPECT_EQ(defence.uncommitted_before(LeaderEpoch(5), Offset(8), Offset(15)), 5);
  EXPECT_EQ(defence.uncommitted_before(LeaderEpoch(6), Offset(8), Offset(15)), 0);
  defence.on_lead(LeaderEpoch(6), Offset(15));
  EXPECT_EQ(defence.uncommitted_before(LeaderEpoch(7), Offset(8), Offset(15)), 0);
}

}  // namespace
}  // namespace moldau
