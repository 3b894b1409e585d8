// What is easier said in C++ than in a story (testdata/).
#include "replication/leader.h"

#include <gtest/gtest.h>

#include <optional>

namespace moldau {
namespace {

const NoBrokers kNobody;
const BrokerId b1{1}, b2{2}, b3{3};
const Instant kNow{};

Leader leader(std::vector<BrokerId> replicas, std::vector<BrokerId> isr, int64_t high_watermark,
              int64_t log_end, int32_t min_isr = 1) {
  return Leader(b1, kNobody, {.min_insync_replicas = min_isr},
                {LeaderEpoch(3), PartitionEpoch(1), std::move(replicas), std::move(isr)},
                Offset(high_watermark), Offset(log_end), kNow);
}

TEST(Leader, AloneItsLogIsCommittedAsSoonAsItIsAppended) {
  Leader it = leader({b1}, {b1}, 7, 10);
  EXPECT_FALSE(it.has_followers());
  EXPECT_EQ(it.high_watermark(), Offset(10));
  EXPECT_EQ(it.epoch_start(), Offset(10));
  EXPECT_TRUE(it.on_append(Offset(12), kNow));
  EXPECT_EQ(it.high_watermark(), Offset(12));
  EXPECT_FALSE(it.on_append(Offset(12), kNow));
}

TEST(Leader, CommitsOnlyWhatItHasSyncedItself) {
  Leader it = leader({b1, b2}, {b1, b2}, 10, 10);
  it.on_unsynced_append(Offset(12));
  it.on_unsynced_append(Offset(14));
  EXPECT_FALSE(it.on_fetch({.replica = b2, .offset = Offset(14)}, Offset(14), kNow).high_watermark_rose);
  EXPECT_FALSE(it.on_append(Offset(14), kNow));
  EXPECT_TRUE(it.on_synced(Offset(12), kNow));
  EXPECT_EQ(it.high_watermark(), Offset(12));
  EXPECT_TRUE(it.on_synced(Offset(14), kNow));
  EXPECT_EQ(it.high_watermark(), Offset(14));
}

TEST(Leader, AFollowerThatSyncsLateStaysInSyncAndOneThatNeverDoesLeaves) {
  Leader it = leader({b1, b2, b3}, {b1, b2, b3}, 10, 10);
  Instant now = kNow;
  for (int64_t end = 11; end < 60; ++end) {
    now += std::chrono::seconds(1);
    it.on_append(Offset(end), now);
    it.on_fetch({.replica = b2, .offset = Offset(end), .synced = Offset(end - 3)}, Offset(end), now);
    it.on_fetch({.replica = b3, .offset = Offset(end), .synced = Offset(10)}, Offset(end), now);
  }
  EXPECT_EQ(it.high_watermark(), Offset(10));
  EXPECT_EQ(it.shrink(now).value_or(IsrChange()).isr, (std::vector<IsrMember>{{b1}, {b2}}));
}

TEST(Leader, AHighWatermarkAboveTheLogIsCutToItsEnd) {
  EXPECT_EQ(leader({b1, b2}, {b1, b2}, 50, 10).high_watermark(), Offset(10));
}

TEST(Leader, MinIsrCountsNoMoreReplicasThanThereAre) {
  EXPECT_TRUE(leader({b1}, {b1}, 0, 0, 2).has_min_isr());
  EXPECT_FALSE(leader({b1, b2, b3}, {b1}, 0, 0, 2).has_min_isr());
  EXPECT_TRUE(leader({b1, b2, b3}, {b1, b3}, 0, 0, 2).has_min_isr());
}

TEST(Leader, AnAddedReplicaRaisesTheMinIsrOnlyWhileItIsEligible) {
  for (const Leader::Rules rules :
       {Leader::Rules{.min_insync_replicas = 2}, Leader::Rules{.quorum_required_acks = 2}}) {
    LeaderTerm term{.epoch = LeaderEpoch(3),
                    .partition_epoch = PartitionEpoch(1),
                    .replicas = {b1, b2, b3},
                    .isr = {b1},
                    .reassigning = true,
                    .adding = {b2, b3}};
    Leader it(b1, kNobody, rules, term, Offset(0), Offset(0), kNow);
    EXPECT_TRUE(it.on_append(Offset(1), kNow));
    term.has_eligible = true;
    it.change(term, kNow);
    EXPECT_FALSE(it.on_append(Offset(2), kNow));
    term.has_eligible = false;
    term.adding = {b3};
    EXPECT_FALSE(it.change(term, kNow)) << "an old replica is out of sync";
  }
}

TEST(Leader, ALoneLeaderReportsOnceThatItHasRecovered) {
  LeaderTerm term{LeaderEpoch(3), PartitionEpoch(1), {b1, b2}, {b1}};
  term.recovering = true;
  Leader it(b1, kNobody, {}, term, Offset(0), Offset(0), kNow);
  EXPECT_FALSE(it.shrink(kNow));
  const Instant later = kNow + std::chrono::seconds(15);
  it.set_rules({.min_insync_replicas = 2});
  EXPECT_FALSE(it.shrink(later));
  it.set_rules({});
  const IsrChange change = it.shrink(later).value();
  EXPECT_EQ(change.isr, std::vector{IsrMember{b1}});
  it.on_answer(change.number, {ErrorCode::kNone, LeaderEpoch(3), PartitionEpoch(2), {b1}}, later);
  it.change(term, later);  // the metadata is behind the response
  EXPECT_FALSE(it.shrink(later));
}

class Brokers final : public BrokerView {
 public:
  std::optional<BrokerStanding> standing(BrokerId) const override { return broker; }
  BrokerStanding broker{BrokerEpoch(7)};
};

TEST(Leader, WaitsForASlowBrokerOnlyAsItsSecondCopy) {
  Brokers brokers;
  brokers.broker.is_slow = true;
  Leader it(b1, brokers, {}, {LeaderEpoch(3), PartitionEpoch(1), {b1, b2, b3}, {b1, b2}}, Offset(10),
            Offset(10), kNow);
  EXPECT_FALSE(it.on_fetch({b3, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow).change);
  it.on_append(Offset(20), kNow);
  EXPECT_TRUE(it.on_fetch({b2, BrokerEpoch(7), Offset(20), Offset(0)}, Offset(20), kNow).high_watermark_rose);
  it.change({LeaderEpoch(3), PartitionEpoch(2), {b1, b2, b3}, {b1}}, kNow);
  EXPECT_TRUE(it.on_fetch({b3, BrokerEpoch(7), Offset(20), Offset(0)}, Offset(20), kNow).change);
}

// The high watermark waits for a follower that is about to join. When that one's broker leaves, nobody has more than
// before, and producers that wait for acknowledgements send nothing new.
TEST(Leader, WhatWaitedForOneWhoIsAboutToJoinGoesOnWhenHesGone) {
  Brokers brokers;
  Leader it(b1, brokers, {}, {LeaderEpoch(3), PartitionEpoch(1), {b1, b2, b3}, {b1, b2}}, Offset(10),
            Offset(10), kNow);
  ASSERT_TRUE(it.on_fetch({b3, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow).change);
  ASSERT_FALSE(
      it.on_answer(1, {ErrorCode::kIneligibleReplica, LeaderEpoch(3), PartitionEpoch(1), {}}, kNow).again);
  it.on_append(Offset(20), kNow);
  EXPECT_FALSE(
      it.on_fetch({b2, BrokerEpoch(7), Offset(20), Offset(0)}, Offset(20), kNow).high_watermark_rose);
  EXPECT_EQ(it.high_watermark(), Offset(10)) << "broker 3 keeps up and may join";
  brokers.broker.shutting_down = true;
  EXPECT_TRUE(it.on_fetch({b2, BrokerEpoch(7), Offset(20), Offset(0)}, Offset(20), kNow).high_watermark_rose);
  EXPECT_EQ(it.high_watermark(), Offset(20));
}

TEST(Leader, AFollowerThatTheControllerLeavesOutCountsOnlyWhileItMakesProgress) {
  const Brokers brokers;
  Leader it(b1, brokers, {}, {LeaderEpoch(3), PartitionEpoch(1), {b1, b2}, {b1, b2}}, Offset(10), Offset(10),
            kNow);
  it.on_fetch({b2, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow);
  EXPECT_FALSE(it.on_append(Offset(20), kNow));
  const Instant later = kNow + std::chrono::seconds(2);
  EXPECT_TRUE(it.change({LeaderEpoch(3), PartitionEpoch(2), {b1, b2}, {b1}}, later));
  it.on_fetch({b2, BrokerEpoch(7), Offset(15), Offset(0)}, Offset(20), later);
  EXPECT_FALSE(it.on_append(Offset(30), later));
  const Instant review = it.next_review(later).value();
  EXPECT_LT(review, later + std::chrono::seconds(2));
  EXPECT_TRUE(Leader(it).on_append(Offset(30), review));
  EXPECT_FALSE(it.next_review(review));
}

TEST(Leader, AQuorumLeaderThatWantsNoSlackStopsWaitingForAFollowerThatIsLeftOut) {
  const Brokers brokers;
  Leader it(b1, brokers, {.quorum_required_acks = 2, .shutting_down = true},
            {LeaderEpoch(3), PartitionEpoch(1), {b1, b2, b3}, {b1, b2, b3}}, Offset(10), Offset(10), kNow);
  it.on_fetch({b3, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow);
  it.on_append(Offset(20), kNow);
  it.on_fetch({b2, BrokerEpoch(7), Offset(20), Offset(0)}, Offset(20), kNow);
  EXPECT_FALSE(it.change({LeaderEpoch(3), PartitionEpoch(2), {b1, b2, b3}, {b1, b2}}, kNow));
  EXPECT_TRUE(it.on_append(Offset(20), it.next_review(kNow).value_or(kNow)));
}

// Its disk is full, and DeleteRecords has moved its empty log to the leader's new start.
TEST(Leader, DoesNotWaitForAFollowerWhoseOffsetMovedWithoutAnAppend) {
  const Brokers brokers;
  Leader it(b1, brokers, {}, {LeaderEpoch(3), PartitionEpoch(1), {b1, b2}, {b1}}, Offset(20), Offset(20),
            kNow);
  const Instant later = kNow + std::chrono::seconds(5);
  for (const Instant at : {kNow, later})
    it.on_fetch({b2, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(20), at);
  ASSERT_TRUE(it.on_append(Offset(30), later));
  it.on_fetch({b2, BrokerEpoch(7), Offset(20), Offset(20)}, Offset(30), later);
  EXPECT_TRUE(it.on_append(Offset(40), later));
  it.on_fetch({b2, BrokerEpoch(7), Offset(30), Offset(20)}, Offset(40), later);
  EXPECT_FALSE(it.on_append(Offset(50), later)) << "it appends again, and is about to catch up";
}

// Cancelling a reassignment raises the leader epoch, but changes neither leader nor members.
TEST(Leader, AStalledMemberIsLeftOutAfterANewEpochWithTheSameMembers) {
  const Brokers brokers;
  const Leader::Term term{LeaderEpoch(3), PartitionEpoch(1), {b1, b2, b3}, {b1, b2, b3}, /*slack=*/1};
  Leader it(b1, brokers, {.quorum_required_acks = 2}, term, Offset(10), Offset(10), kNow);
  for (const BrokerId id : {b2, b3})
    it.on_fetch({id, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow);
  it.change({LeaderEpoch(4), PartitionEpoch(2), term.replicas, term.isr, term.slack}, kNow);
  it.on_fetch({b2, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow);
  EXPECT_FALSE(it.review(kNow));
  EXPECT_EQ(it.next_review(kNow), kNow + SlackProposer::kPatience);
  const IsrChange change = it.review(kNow + SlackProposer::kPatience).value_or(IsrChange{});
  EXPECT_EQ(change.isr, (std::vector<IsrMember>{{b1, BrokerEpoch(7)}, {b2, BrokerEpoch(7)}}));
  EXPECT_EQ(change.slack, 0);
}

// Its fetches have named thousands of partitions once, and rest from then on.
TEST(Leader, AFollowerThatAskedForNewsUntilRecordsCameIsGivenItsTime) {
  for (const bool asked : {true, false}) {
    Leader it = leader({b1, b2}, {b1, b2}, 0, 0);
    it.on_fetch({.replica = b2, .offset = Offset(0)}, Offset(0), kNow);
    const Instant later = kNow + std::chrono::minutes(5);
    if (asked) it.on_rest(b2, later - std::chrono::milliseconds(400));
    it.on_append(Offset(1), later);
    EXPECT_EQ(it.shrink(later).has_value(), !asked);
    it.on_rest(b2, later + std::chrono::seconds(31));  // with regard to its other partitions
    EXPECT_EQ(it.shrink(later + std::chrono::seconds(31)).has_value(), asked);
  }
}

// The controller may shrink the ISR in one image, and take the log directory offline in the next.
TEST(Leader, AnOfflineFollowerNeitherHoldsTheHighWatermarkNorJoins) {
  const Brokers brokers;
  Leader::Term term{LeaderEpoch(3), PartitionEpoch(1), {b1, b2}, {b1, b2}};
  Leader it(b1, brokers, {}, term, Offset(10), Offset(10), kNow);
  it.on_fetch({b2, BrokerEpoch(7), Offset(10), Offset(0)}, Offset(10), kNow);
  it.on_append(Offset(20), kNow);
  term.partition_epoch = PartitionEpoch(2);
  term.isr = {b1};
  EXPECT_FALSE(it.change(term, kNow));
  term.offline = {b2};
  EXPECT_TRUE(it.change(term, kNow));
  EXPECT_EQ(it.high_watermark(), Offset(20));
  EXPECT_FALSE(it.on_fetch({b2, BrokerEpoch(7), Offset(20), Offset(0)}, Offset(20), kNow).change);
}

}  // namespace
}  // namespace moldau
