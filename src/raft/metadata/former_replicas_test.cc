#include "raft/metadata/former_replicas.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

class FormerReplicasTest : public testing::Test {
 protected:
  bool removed_at(int64_t offset, int32_t epoch) {
    replay_.advance({Offset(offset), LeaderEpoch(epoch)});
    return former_.was_removed(replay_.image(), id_);
  }

  TopicPartition id_{Uuid{1, 2}, PartitionId(0)};
  ImageReplay replay_;
  FormerReplicas former_{BrokerId(1), {{id_, {Offset(10), LeaderEpoch(3)}}}, replay_};
};

TEST_F(FormerReplicasTest, OnlyLaterMetadataOfTheSameHistoryIsProof) {
  EXPECT_FALSE(removed_at(5, 3));
  EXPECT_TRUE(removed_at(20, 4));
  EXPECT_FALSE(former_.was_removed(replay_.image(), {Uuid{3, 4}, PartitionId(0)}));
  EXPECT_FALSE(removed_at(30, 4 + kEpochsPerHistory));
}

TEST_F(FormerReplicasTest, AnAssignmentThatTheLeaderLacksIsNoProof) {
  former_.on_diverged(Offset(11));
  EXPECT_TRUE(removed_at(20, 4));
  former_.on_diverged(Offset(10));
  EXPECT_FALSE(removed_at(21, 4));
}

TEST_F(FormerReplicasTest, ASnapshotWithoutThisBrokerIsNoProof) {
  EXPECT_TRUE(removed_at(20, 4));
  ASSERT_TRUE(former_.on_snapshot_end(0));
  EXPECT_FALSE(removed_at(21, 4));
}

}  // namespace
}  // namespace moldau
