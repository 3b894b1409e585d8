#include "replication/assignment_continuity.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

AssignmentContinuity::Standing being_added(int32_t leader_epoch, int32_t partition_epoch) {
  return {LeaderEpoch(leader_epoch), PartitionEpoch(partition_epoch), true, false};
}

TEST(AssignmentContinuity, ALogFoundAtTheStartIsInDoubtUntilItIsInSync) {
  AssignmentContinuity continuity;
  continuity.observe(being_added(1, 2));
  EXPECT_TRUE(continuity.in_doubt());
  continuity.observe({LeaderEpoch(1), PartitionEpoch(3), false, false});
  EXPECT_TRUE(continuity.in_doubt());
  continuity.observe({LeaderEpoch(1), PartitionEpoch(4), true, true});
  EXPECT_FALSE(continuity.in_doubt());
}

TEST(AssignmentContinuity, OnlySkippedStatesWithANewLeaderEpochRaiseDoubt) {
  AssignmentContinuity continuity;
  continuity.observe(being_added(1, 2));
  continuity.on_empty_log();
  continuity.observe(being_added(2, 3));
  continuity.observe(being_added(2, 9));
  EXPECT_FALSE(continuity.in_doubt());
  continuity.observe(being_added(3, 11));
  EXPECT_TRUE(continuity.in_doubt());
}

TEST(AssignmentContinuity, TheTailIsRemovedOnlyBeforeTheFirstFetch) {
  AssignmentContinuity continuity;
  continuity.observe(being_added(1, 2));
  EXPECT_TRUE(continuity.take_unchecked_tail());
  continuity.observe(being_added(1, 5));
  EXPECT_FALSE(continuity.has_unchecked_tail());
}

TEST(AssignmentContinuity, AReplicaThatMerelyLagsIsNotInDoubt) {
  AssignmentContinuity continuity;
  continuity.observe({LeaderEpoch(5), PartitionEpoch(20), false, false});
  EXPECT_FALSE(continuity.in_doubt());
}

TEST(AssignmentContinuity, ARollbackOfTheMetadataMayHaveUndoneARemoval) {
  AssignmentContinuity continuity;
  continuity.observe({LeaderEpoch(5), PartitionEpoch(20)});
  continuity.on_empty_log();
  EXPECT_FALSE(continuity.predates_rollback(LeaderEpoch(3)));
  const LeaderEpoch recovered(kEpochsPerHistory + 2);
  continuity.observe({recovered, PartitionEpoch(kEpochsPerHistory)});
  EXPECT_TRUE(continuity.predates_rollback(LeaderEpoch(5)));
  EXPECT_FALSE(continuity.predates_rollback(recovered));
  EXPECT_TRUE(continuity.may_be_outdated());
  continuity.on_empty_log();
  continuity.observe({recovered, PartitionEpoch(kEpochsPerHistory + 1)});
  EXPECT_FALSE(continuity.may_be_outdated()) << "it copies the log only once";
}

TEST(AssignmentContinuity, AMemberThatLacksCommittedRecordsMayBeOutdated) {
  AssignmentContinuity continuity;
  continuity.observe({.member = true, .clean_member = true});
  EXPECT_TRUE(continuity.may_be_outdated()) << "a stop before the first fetch must keep the doubt";
  for (const int end : {50, 49}) {
    continuity.on_response({LeaderEpoch(1), Offset(50), {Offset(end), LeaderEpoch(0)}, {}});
    EXPECT_EQ(continuity.may_be_outdated(), end < 50);
  }
}

TEST(AssignmentContinuity, OnlyGapsSinceTheFirstFetchOfAnEpochAreSafe) {
  AssignmentContinuity continuity;
  const auto at = [](int64_t offset, int32_t epoch) {
    return OffsetAndEpoch{Offset(offset), LeaderEpoch(epoch)};
  };
  const auto is_safe = [&](OffsetAndEpoch leader, OffsetAndEpoch own_end, OffsetAndEpoch first_batch) {
    const AssignmentContinuity::Response response{leader.epoch, leader.offset, own_end, first_batch};
    continuity.on_response(response);
    return continuity.has_watched(response);
  };
  EXPECT_FALSE(is_safe(at(10, 2), at(9, 2), at(12, 2)));
  EXPECT_TRUE(is_safe(at(20, 2), at(10, 2), at(12, 2)));  // a quorum has committed without this replica
  EXPECT_FALSE(is_safe(at(30, 3), at(20, 2), at(20, 3)));
  EXPECT_FALSE(is_safe(at(30, 3), at(30, 2), at(32, 2)));
  EXPECT_FALSE(is_safe(at(40, 3), at(30, 2), at(32, 3)));
  EXPECT_TRUE(is_safe(at(40, 3), at(30, 2), at(30, 3)));
}

}  // namespace
}  // namespace moldau
