// Voters that were never formatted: what they may do, alone and in a quorum, and which cluster's requests are accepted. (KIP-1262)
#include "raft/fresh_voter.h"

#include <gtest/gtest.h>

#include "raft/cluster_identity.h"
#include "raft/quorum.h"

namespace moldau {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const BrokerId kA{1}, kB{2}, kC{3};
const Instant kFirstStart{seconds(100)};
constexpr Duration kSilent = seconds(4);

VoterSet static_voters(int n) {
  std::vector<VoterNode> nodes;
  for (int i = 1; i <= n; ++i) nodes.push_back({{BrokerId(i), {}}, {{"C", "h", static_cast<uint16_t>(i)}}});
  return VoterSet(nodes);
}

OffsetAndEpoch log(int64_t offset, int32_t epoch = 1) {
  return {Offset(offset), LeaderEpoch(offset ? epoch : 0)};
}

TEST(ClusterIdentityTest, S46_requests_are_judged_row_by_row) {
  const std::optional<std::string> none, x = "X", y = "Y";
  struct Row {
    std::optional<std::string> known, said;
    ErrorCode answer;
    size_t hints;
  };
  const Row rows[] = {
      {none, none, ErrorCode::kNone, 0},
      {none, x, ErrorCode::kNone, 1},
      {x, none, ErrorCode::kNone, 0},
      {x, x, ErrorCode::kNone, 0},
      {x, y, ErrorCode::kInconsistentClusterId, 0},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.known.value_or("-") + " " + row.said.value_or("-"));
    ClusterIdentity cluster(row.known);
    EXPECT_EQ(cluster.check(row.said), row.answer);
    if (row.answer != ErrorCode::kNone) continue;
    cluster.note(kB, row.said, true);
    EXPECT_TRUE(cluster.has_heard(kB));
    EXPECT_EQ(cluster.hints().size(), row.hints);
  }
}

TEST(ClusterIdentityTest, hints_are_by_voter_and_gone_once_the_id_is_known) {
  ClusterIdentity cluster(std::nullopt);
  cluster.note(kB, "X", true);
  cluster.note(kB, "X", true);
  cluster.note(kC, "Y", false);
  EXPECT_EQ(cluster.hints().size(), 2u);
  EXPECT_FALSE(cluster.hints().at(kC).knows_own_levels);
  cluster.set("X");
  EXPECT_TRUE(cluster.hints().empty());
  EXPECT_EQ(cluster.check("Y"), ErrorCode::kInconsistentClusterId);
}

TEST(FreshVoterTest, it_grants_and_stands_when_it_has_heard_everybody) {
  FreshVoter fresh(static_voters(3), kA, kSilent);
  EXPECT_EQ(fresh.missing(), (std::vector{kB, kC}));
  EXPECT_FALSE(fresh.may_grant(log(1000)));
  EXPECT_FALSE(fresh.hear(kB, false, log(0), kFirstStart));
  EXPECT_FALSE(fresh.may_stand(log(0), kFirstStart));
  EXPECT_TRUE(fresh.hear(kC, false, log(0), kFirstStart)) << "that was the last";
  EXPECT_FALSE(fresh.hear(kC, false, log(0), kFirstStart));
  EXPECT_TRUE(fresh.may_grant(log(0)));
  EXPECT_TRUE(fresh.may_stand(log(0), kFirstStart));
}

TEST(FreshVoterTest, it_grants_only_to_the_longest_log_that_it_has_heard_of) {
  FreshVoter fresh(static_voters(3), kA, kSilent);
  fresh.hear(kB, true, log(100, 2), kFirstStart);
  fresh.hear(kC, true, log(200, 1), kFirstStart);
  EXPECT_FALSE(fresh.may_grant(log(0)));
  EXPECT_FALSE(fresh.may_grant(log(200, 1)));
  EXPECT_TRUE(fresh.may_grant(log(100, 2)));
  EXPECT_FALSE(fresh.may_stand(log(0), kFirstStart + seconds(1000))) << "that one may be back one day";
  fresh.hear(kB, true, log(50, 1), kFirstStart);  // it was cut to what the others have
  EXPECT_TRUE(fresh.may_grant(log(200, 1)));
}

TEST(FreshVoterTest, S42_it_lets_a_formatted_one_lead_while_that_is_about) {
  FreshVoter fresh(static_voters(3), kA, kSilent);
  fresh.hear(kB, false, log(0), kFirstStart);
  fresh.hear(kC, true, log(0), kFirstStart);
  EXPECT_TRUE(fresh.may_grant(log(0)));
  EXPECT_FALSE(fresh.may_stand(log(0), kFirstStart + kSilent - milliseconds(1)));
  EXPECT_TRUE(fresh.may_stand(log(0), kFirstStart + kSilent));
}

// It may have led before the other began, and nobody else can win now.
TEST(FreshVoterTest, it_stands_with_a_longer_log_than_the_formatted_one_has) {
  FreshVoter fresh(static_voters(3), kA, kSilent);
  fresh.hear(kB, false, log(0), kFirstStart);
  fresh.hear(kC, true, log(0), kFirstStart);
  EXPECT_TRUE(fresh.may_stand(log(1, 1), kFirstStart));
  fresh.hear(kC, true, log(1, 1), kFirstStart);
  EXPECT_FALSE(fresh.may_stand(log(1, 1), kFirstStart));
}

TEST(FreshVoterTest, the_only_voter_waits_for_nobody) {
  EXPECT_TRUE(FreshVoter(static_voters(1), kA, kSilent).may_stand(log(0), kFirstStart));
}

// ---- in the quorum

class FreshQuorumTest : public testing::Test {
 protected:
  static Quorum fresh(int n) {
    return *Quorum::restore({.self = {kA, {}}, .voters = static_voters(n), .fresh = true}, std::nullopt, {},
                            kFirstStart);
  }
  // Pre-votes are for the epoch that the candidate is in.
  static VoteRequest asks(BrokerId who, const OffsetAndEpoch& log_end, bool pre_vote) {
    return {{who, {}}, LeaderEpoch(5), log_end, pre_vote};
  }
  static QuorumOutput polled(Quorum& quorum, Instant now) {
    quorum.poll(now);
    return quorum.take();
  }
};

TEST_F(FreshQuorumTest, S41_it_neither_stands_nor_grants_before_it_has_heard_everybody) {
  Quorum quorum = fresh(3);
  for (int i = 0; i < 100; ++i)
    EXPECT_TRUE(polled(quorum, kFirstStart + i * milliseconds(100)).votes.empty());
  quorum.on_voter_heard(kB, false, log(0), kFirstStart);
  for (const bool pre_vote : {true, false})
    EXPECT_FALSE(quorum.on_vote(asks(kB, log(0), pre_vote), kFirstStart).granted) << pre_vote;
  EXPECT_EQ(quorum.fresh()->missing(), std::vector{kC});
  EXPECT_GT(quorum.next(kFirstStart + seconds(100)), kFirstStart + seconds(100)) << "nor does it spin";
  quorum.on_voter_heard(kC, false, log(0), kFirstStart);
  EXPECT_TRUE(quorum.on_vote(asks(kB, log(0), true), kFirstStart).granted);
  EXPECT_TRUE(quorum.on_vote(asks(kB, log(0), false), kFirstStart).granted);
}

// It led, and stopped before it knew its cluster's id.
TEST_F(FreshQuorumTest, S41_one_that_led_before_asks_the_others_and_does_not_spin) {
  Quorum quorum = *Quorum::restore({.self = {kA, {}}, .voters = static_voters(3), .fresh = true},
                                   ElectionState{.epoch = LeaderEpoch(3), .leader = kA}, {}, kFirstStart);
  ASSERT_EQ(quorum.role(), Quorum::Role::kResigned);
  const Instant later = kFirstStart + seconds(100);
  EXPECT_TRUE(polled(quorum, later).votes.empty());
  EXPECT_EQ(quorum.role(), Quorum::Role::kUnattached);
  EXPECT_TRUE(quorum.fetch_target(later));
  EXPECT_GT(quorum.next(later), later);
}

TEST_F(FreshQuorumTest, S43_it_stands_soon_after_it_has_heard_everybody) {
  Quorum quorum = fresh(3);
  quorum.on_voter_heard(kB, false, log(0), kFirstStart);
  quorum.on_voter_heard(kC, false, log(0), kFirstStart);
  const QuorumOutput out = polled(quorum, kFirstStart + milliseconds(100));
  ASSERT_EQ(out.votes.size(), 2u);
  EXPECT_TRUE(out.votes[0].second.pre_vote);
}

TEST_F(FreshQuorumTest, it_never_stands_against_a_log_that_it_has_heard_of) {
  Quorum quorum = fresh(3);
  quorum.on_voter_heard(kB, false, log(0), kFirstStart);
  quorum.on_voter_heard(kC, true, log(100), kFirstStart);
  EXPECT_TRUE(polled(quorum, kFirstStart + seconds(60)).votes.empty());
  EXPECT_FALSE(quorum.on_vote(asks(kB, log(0), true), kFirstStart).granted);
  EXPECT_FALSE(quorum.on_vote(asks(kB, log(0), false), kFirstStart).granted);
  EXPECT_TRUE(quorum.on_vote(asks(kC, log(100), false), kFirstStart).granted);
}

TEST_F(FreshQuorumTest, one_that_has_caught_up_with_a_leader_is_a_voter_like_any_other) {
  Quorum quorum = fresh(3);
  quorum.on_begin_epoch({kB, LeaderEpoch(5)}, {}, kFirstStart);
  EXPECT_TRUE(
      quorum.on_fetch_answer(ErrorCode::kNone, {kB, LeaderEpoch(5)}, {}, LeaderEpoch(5), kFirstStart));
  quorum.on_leader_high_watermark(LeaderEpoch(5), Offset(-1));
  EXPECT_TRUE(quorum.fresh()) << "the leader doesn't know yet itself";
  quorum.on_log_end(log(40, 5));
  quorum.on_leader_high_watermark(LeaderEpoch(5), Offset(100));
  EXPECT_TRUE(quorum.fresh());
  const Instant silence = kFirstStart + seconds(10);
  EXPECT_TRUE(polled(quorum, silence).votes.empty()) << "it has only a part";
  quorum.on_committed(LeaderEpoch(5), Offset(40));
  EXPECT_TRUE(quorum.fresh()) << "a snapshot isn't all that is committed either";
  quorum.on_log_end(log(100, 5));
  quorum.on_committed(LeaderEpoch(5), Offset(100));
  EXPECT_EQ(quorum.take().committed, Offset(100));
  EXPECT_TRUE(quorum.fresh());
  quorum.on_leader_high_watermark(LeaderEpoch(5), Offset(100));
  EXPECT_FALSE(quorum.fresh());
  EXPECT_EQ(quorum.take().committed, Offset(100)) << "who waits for a voter like any other hears of it";
  EXPECT_EQ(polled(quorum, silence).votes.size(), 2u);
}

TEST_F(FreshQuorumTest, a_leader_that_has_committed_isnt_fresh_any_more) {
  Quorum quorum = fresh(1);
  ASSERT_TRUE(polled(quorum, kFirstStart).append);
  EXPECT_TRUE(quorum.fresh());
  quorum.on_log_end(log(1));
  quorum.on_durable(Offset(1));
  EXPECT_FALSE(quorum.fresh());
}

TEST_F(FreshQuorumTest, a_node_without_a_vote_is_never_fresh) {
  const auto observer = Quorum::restore(
      {.self = {BrokerId(9), {}}, .voters = static_voters(3), .fresh = true}, std::nullopt, {}, kFirstStart);
  EXPECT_FALSE(observer->fresh());
}

TEST(StaticQuorumTest, LeaderIsReachedAtItsConfiguredEndpointWhateverItAnnounces) {
  for (const bool dynamic : {false, true}) {
    auto quorum = Quorum::restore(
        {.self = {kA, {}}, .voters = static_voters(3), .dynamic_voters = dynamic, .listener = "C"},
        std::nullopt, log(0), kFirstStart);
    ASSERT_TRUE(quorum);
    quorum->on_begin_epoch({kB, LeaderEpoch(1)}, {{"C", "localhost", 9093}}, kFirstStart);
    const auto target = quorum->fetch_target(kFirstStart);
    ASSERT_TRUE(target);
    EXPECT_EQ(target.value_or(FetchTarget{}).at.host, dynamic ? "localhost" : "h");
  }
}

}  // namespace
}  // namespace moldau
