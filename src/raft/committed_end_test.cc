#include "raft/committed_end.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

OffsetAndEpoch log_position(int64_t offset, int32_t epoch) {
  return {Offset(offset), LeaderEpoch(epoch)};
}

TEST(CommittedEndTest, RestartKeepsOnlyWhatTheLogConfirms) {
  const CommittedEnd stored{log_position(50, 3)};
  const OffsetAndEpoch snapshot = log_position(10, 1);
  EXPECT_EQ(restore_committed_end(stored, log_position(70, 3), snapshot), stored);
  EXPECT_EQ(restore_committed_end(stored, log_position(40, 3), snapshot).end, log_position(40, 3));
  EXPECT_EQ(restore_committed_end(stored, log_position(70, 2), snapshot).end, snapshot);
  EXPECT_EQ(restore_committed_end(stored, std::nullopt, snapshot).end, snapshot);
  EXPECT_EQ(restore_committed_end(stored, log_position(70, 3), log_position(60, 3)).end, log_position(60, 3));
  EXPECT_EQ(restore_committed_end({}, std::nullopt, {}), CommittedEnd{});
}

TEST(CommittedEndTest, DisputeLastsUntilTheLogHasMovedOn) {
  const CommittedEnd stored{log_position(50, 3), true};
  EXPECT_TRUE(restore_committed_end(stored, log_position(50, 3), {}).disputed);
  EXPECT_TRUE(restore_committed_end(stored, std::nullopt, log_position(50, 3)).disputed);
  EXPECT_FALSE(restore_committed_end(stored, std::nullopt, log_position(60, 4)).disputed);
  EXPECT_FALSE(restore_committed_end(stored, std::nullopt, {}).disputed);
}

TEST(CommittedEndTest, SnapshotMustReachTheCommittedOffsetAndEpoch) {
  const CommittedEnd committed{log_position(50, 3)};
  EXPECT_TRUE(may_replace_committed(committed, log_position(50, 3)));
  EXPECT_TRUE(may_replace_committed(committed, log_position(90, 4)));
  EXPECT_FALSE(may_replace_committed(committed, log_position(49, 4)));
  EXPECT_FALSE(may_replace_committed(committed, log_position(90, 2)));
  EXPECT_TRUE(may_replace_committed({}, log_position(1, 1)));
}

TEST(CommittedEndTest, OnlyARecoveryReplacesDisputedRecords) {
  const CommittedEnd committed{log_position(50, 3), true};
  EXPECT_FALSE(may_replace_committed(committed, log_position(90, 4)));
  EXPECT_TRUE(may_replace_committed(committed, log_position(20, 3 + kRecoveryEpochGap)));
}

}  // namespace
}  // namespace moldau
