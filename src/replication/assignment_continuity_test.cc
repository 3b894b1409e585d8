#include "replication/assignment_continuity.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

struct Continuity : testing::Test, AssignmentContinuity {
  static Standing being_added(int32_t leader_epoch, int32_t partition_epoch) {
    return {LeaderEpoch(leader_epoch), PartitionEpoch(partition_epoch), true, false};
  }
  static OffsetAndEpoch at(int64_t offset, int32_t epoch) { return {Offset(offset), LeaderEpoch(epoch)}; }

  Fetch behind{at(50, 9), at(10, 5), at(20, 5)};
  Fetch empty{.leader = at(50, 9), .own_end = at(0, -1), .first_batch = at(20, 5), .is_empty = true};
};

TEST_F(Continuity, OnlySkippedStatesWithANewLeaderEpochMayHideARemoval) {
  EXPECT_TRUE(observe(being_added(1, 2)));
  EXPECT_TRUE(may_cross_gap(empty));
  EXPECT_FALSE(observe(being_added(2, 3)));
  EXPECT_FALSE(observe(being_added(2, 9)));
  EXPECT_TRUE(may_cross_gap(behind));
  EXPECT_TRUE(observe(being_added(3, 11)));
  EXPECT_FALSE(may_cross_gap(behind));
}

TEST_F(Continuity, TheTailIsRemovedOnlyBeforeTheFirstFetch) {
  observe(being_added(1, 2));
  EXPECT_TRUE(take_unchecked_tail());
  observe(being_added(1, 5));
  EXPECT_FALSE(has_unchecked_tail());
}

TEST_F(Continuity, ACompleteReplicaThatMerelyLagsCrossesGaps) {
  EXPECT_FALSE(observe({LeaderEpoch(9), PartitionEpoch(20)}));
  EXPECT_FALSE(may_cross_gap(behind));
  behind.is_complete = true;
  EXPECT_TRUE(may_cross_gap(behind));
}

TEST_F(Continuity, ARollbackOfTheMetadataMayHaveUndoneARemoval) {
  behind.is_complete = true;
  observe({LeaderEpoch(5), PartitionEpoch(20)});
  EXPECT_TRUE(may_cross_gap(empty));
  const LeaderEpoch recovered(kEpochsPerHistory + 2);
  observe({recovered, PartitionEpoch(kEpochsPerHistory)});
  EXPECT_FALSE(may_cross_gap(behind));
  EXPECT_TRUE(may_cross_gap(empty));
  observe({recovered, PartitionEpoch(kEpochsPerHistory + 1)});
  EXPECT_TRUE(may_cross_gap(behind)) << "it copies the log only once";
}

TEST_F(Continuity, AMemberThatLacksCommittedRecordsMayBeAnOldCopy) {
  observe({.member = true, .clean_member = true});
  for (const int end : {50, 49}) EXPECT_EQ(may_cross_gap({at(50, 1), at(end, 0), at(60, 0)}), end == 50);
}

TEST_F(Continuity, OnlyGapsSinceTheFirstFetchOfAnEpochAreSafe) {
  EXPECT_FALSE(may_cross_gap({at(10, 2), at(9, 2), at(12, 2)}));
  EXPECT_TRUE(
      may_cross_gap({at(20, 2), at(10, 2), at(12, 2)}));  // a quorum has committed without this replica
  EXPECT_FALSE(may_cross_gap({at(30, 3), at(20, 2), at(20, 3)}));
  EXPECT_FALSE(may_cross_gap({at(30, 3), at(30, 2), at(32, 2)}));
  EXPECT_FALSE(may_cross_gap({at(40, 3), at(30, 2), at(32, 3)}));
  EXPECT_TRUE(may_cross_gap({at(40, 3), at(30, 2), at(30, 3)}));
}

}  // namespace
}  // namespace moldau
