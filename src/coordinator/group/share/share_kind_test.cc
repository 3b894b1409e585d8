#include "coordinator/group/share/testdata/share_bench.h"
#include "protocol/coordinator/share_group_state_partition_metadata.h"

namespace moldau::share_group::test {
namespace {

using enum ErrorCode;

class ShareGroups : public ::testing::Test, public ShareBench {
 protected:
  ShareGroups() : ShareBench({.max_size = 2}) {}

  void join_and_initialize() {
    ASSERT_EQ(join("a", {"t"}), kNone);
    finish(resume());
    ASSERT_EQ(poll("a"), 2U);
  }
  ChangeResult failure(ErrorCode error) const { return {{{{topic, PartitionId(1)}, error}}}; }

  const Uuid topic = base.topic("t", 2);
};

TEST_F(ShareGroups, AssignsOnlyInitializedPartitionsAndThenIdles) {
  ASSERT_EQ(join("a", {"t", "missing"}), kNone);
  const StateChange change = resume();
  EXPECT_EQ(change.state_epoch, 2);
  EXPECT_EQ(change.start_offsets, std::vector(2, Offset(-1)));
  EXPECT_EQ(poll("a"), 0U);
  finish(change);
  EXPECT_EQ(poll("a"), 2U);
  EXPECT_EQ(epochs["a"], 3);
  const size_t records = base.log.size();
  EXPECT_FALSE(kind().states().next_deadline());
  base.reload();
  EXPECT_TRUE(resume().partitions.empty());
  EXPECT_EQ(poll("a"), 2U);
  EXPECT_EQ(base.log.size(), records);
}

TEST_F(ShareGroups, ChecksMembers) {
  EXPECT_EQ(heartbeat("a", 1), kGroupIdNotFound);
  join_and_initialize();
  EXPECT_EQ(heartbeat("b", 3), kUnknownMemberId);
  EXPECT_EQ(heartbeat("a", 4), kFencedMemberEpoch);
  EXPECT_EQ(heartbeat("a", 1), kFencedMemberEpoch);
  assigned.clear();
  EXPECT_EQ(heartbeat("a", 2), kNone);
  EXPECT_EQ(assigned["a"].size(), 2U) << "it has missed the last response";
  EXPECT_EQ(join("b", {"t"}), kNone);
  EXPECT_EQ(join("c", {"t"}), kGroupMaxSizeReached);
  EXPECT_EQ(join("b", {"t"}), kNone);
}

TEST_F(ShareGroups, SessionsExpireButTheGroupDoesNot) {
  join_and_initialize();
  base.reload();
  base.fail_next_append = true;
  base.wait_ms(45'000);
  EXPECT_EQ(group()->size(), 1U);
  base.wait_ms(1000);
  EXPECT_EQ(group()->size(), 0U);
  base.wait_ms(8 * 86'400'000);
  EXPECT_EQ(base.shard().list({"empty"}, {"share"}).response.size(), 1U);
}

TEST_F(ShareGroups, NewPartitionsStartAtZeroAlsoAfterALoad) {
  join_and_initialize();
  base.topic("t", 3);
  EXPECT_EQ(poll("a"), 2U);
  const StateChange lost = resume();
  base.reload();
  const StateChange again = resume();
  EXPECT_GT(again.state_epoch, lost.state_epoch);
  EXPECT_EQ(again.start_offsets, std::vector{Offset(0)});
  finish(again);
  EXPECT_EQ(poll("a"), 3U);
}

TEST_F(ShareGroups, ARetryKeepsTheOffsetsAndExceedsAFencingEpoch) {
  join("a", {"t"});
  StateChange first = resume();
  base.perform(kind().states().exceed_epoch("g", first, 70));
  EXPECT_EQ(std::pair(first.state_epoch, group()->epoch), std::pair(71, 71));
  finish(first, failure(kFencedStateEpoch));
  EXPECT_TRUE(resume().partitions.empty()) << "it pauses";
  EXPECT_EQ(poll("a"), 0U);
  const StateChange again = resume();
  EXPECT_EQ(again.state_epoch, 72);
  EXPECT_EQ(again.start_offsets, std::vector(2, Offset(-1)));
}

TEST_F(ShareGroups, AResetIsTooLateOnceAMemberHasJoined) {
  const StateChange change = reset("t", 0, 5).value();
  EXPECT_FALSE(kind().states().is_too_late("g", change));
  join("a", {"t"});
  EXPECT_TRUE(kind().states().is_too_late("g", change));
}

TEST_F(ShareGroups, AnInterruptedResetOfKafkaKeepsTheProgress) {
  const protocol::ShareGroupStatePartitionMetadataValue both{{{topic, "t", {1, 0}}}, {{topic, "t", {0}}}, {}};
  base.log.push_back({record_bytes(protocol::ShareGroupStatePartitionMetadataKey{"g"}), record_bytes(both)});
  base.reload();
  EXPECT_EQ(resume().partitions, (Assignment{{topic, PartitionId(1)}}));
}

TEST_F(ShareGroups, AResetCreatesTheGroupAndNeedsItEmpty) {
  EXPECT_TRUE(reset("t", 2, 5)->partitions.empty());
  EXPECT_TRUE(reset("t", 0, -2)->partitions.empty());
  EXPECT_FALSE(group());
  const StateChange change = reset("t", 0, 5).value();
  EXPECT_EQ(change.start_offsets, (std::vector{Offset(5), Offset(-1)}))
      << "the other one follows the group's policy";
  EXPECT_EQ(change.named, (Assignment{{topic, PartitionId(0)}}));
  finish(change);
  join("a", {"t"});
  EXPECT_EQ(assigned["a"].size(), 2U);
  EXPECT_EQ(reset("t", 0, 6).error().code, kNonEmptyGroup);
}

TEST_F(ShareGroups, ARecreatedTopicStartsAtZeroUntilItsOffsetsAreDeleted) {
  join_and_initialize();
  base.delete_topic("t");
  resume();
  EXPECT_TRUE(group()->state->empty());
  base.topic("t", 1);
  EXPECT_EQ(poll("a"), 0U);
  const StateChange change = resume();
  EXPECT_EQ(change.start_offsets, std::vector{Offset(0)});
  finish(change);
  heartbeat("a", kLeaveEpoch);
  finish(*delete_state());
  join("a", {"t"});
  EXPECT_EQ(resume().start_offsets, std::vector{Offset(-1)});
}

TEST_F(ShareGroups, DeletionResumesAndDelaysTheNextInitialization) {
  join_and_initialize();
  EXPECT_EQ(delete_state().error().code, kNonEmptyGroup);
  heartbeat("a", kLeaveEpoch);
  finish(*delete_state(), failure(kCoordinatorNotAvailable));
  EXPECT_EQ(delete_group(), kCoordinatorNotAvailable);
  base.reload();
  finish(resume());
  EXPECT_EQ(delete_group(), kNone);
  EXPECT_EQ(reset("t", 0, 1).error().code, kCoordinatorLoadInProgress);
  join("a", {"t"});
  base.wait_ms(29'000);
  EXPECT_TRUE(resume().partitions.empty());
  base.wait_ms(1000);
  EXPECT_EQ(resume().partitions.size(), 2U);
}

TEST_F(ShareGroups, WritesTombstonesInKafkasOrder) {
  join("a", {"missing"});
  const size_t first = base.log.size();
  heartbeat("a", kLeaveEpoch);
  ASSERT_EQ(delete_group(), kNone);
  std::vector<int> types;
  for (const auto& record : std::span(base.log).subspan(first))
    if (!record.value) types.push_back(static_cast<int>(*group_record_type(as_bytes(record.key))));
  EXPECT_EQ(types, (std::vector{14, 13, 10, 12, 15, 11}));
}

}  // namespace
}  // namespace moldau::share_group::test
