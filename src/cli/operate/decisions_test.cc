// The pure parts of the operator's commands.
#include <gtest/gtest.h>

#include "cli/client/throttles.h"
#include "cli/operate/drain_step.h"
#include "cli/operate/election_scope.h"
#include "cli/operate/verdict.h"
#include "cli/operate/voter_change.h"

namespace moldau::cli {
namespace {

using Kinds = std::vector<std::string_view>;

// Leader 1 and voters 2 and 3; 4 observes. All have fetched at `now`.
QuorumView quorum_at(WallMs now) {
  QuorumView view{1, 7, 100, {}};
  for (int32_t id = 1; id <= 4; ++id)
    view.members.push_back({id, {1, static_cast<uint64_t>(id)}, id <= 3, 100, now});
  return view;
}

// Five brokers, of which 1 to 3 are voters.
ClusterState cluster_with(std::vector<SurveyedPartition> partitions) {
  ClusterState state{mark_caught_up(quorum_at(1000), quorum_at(1500)), {}, std::move(partitions)};
  for (int32_t id = 1; id <= 5; ++id) state.brokers[id] = {};
  return state;
}

SurveyedPartition partition(std::vector<int32_t> replicas, std::vector<int32_t> isr, int64_t min_isr = 2,
                            int64_t k = -1) {
  const int32_t leader = isr.empty() ? -1 : isr[0];
  return {"t", 0, leader, std::move(replicas), std::move(isr), {}, {}, min_isr, k};
}

Kinds kinds(const Verdict& verdict) {
  Kinds out;
  for (const Verdict::Reason& reason : verdict.reasons) out.push_back(reason.kind);
  return out;
}

Kinds health_of(const SurveyedPartition& p) {
  return kinds(judge_health(cluster_with({p})));
}

Kinds stop_of(const SurveyedPartition& p, int32_t node, std::optional<int32_t> unresponsive = std::nullopt) {
  ClusterState state = cluster_with({p});
  if (unresponsive) state.brokers[*unresponsive].condition = BrokerCondition::kUnresponsive;
  return kinds(judge_stop(state, node).value());
}

TEST(QuorumView, ALeaderThatIsCutOffIsNotConfirmed) {
  QuorumView later = quorum_at(1000);
  later.members[0].last_fetch_ms = 1010;
  EXPECT_FALSE(mark_caught_up(quorum_at(1000), later).is_confirmed());
  later.members[3].last_fetch_ms = 1005;  // an observer does not count
  EXPECT_FALSE(mark_caught_up(quorum_at(1000), later).is_confirmed());
  later.members[1].last_fetch_ms = 1005;
  EXPECT_TRUE(mark_caught_up(quorum_at(1000), later).is_confirmed());
  ++later.epoch;
  EXPECT_FALSE(mark_caught_up(quorum_at(1000), later).is_confirmed());
}

TEST(QuorumView, AMemberThatFetchesBelowTheHighWatermarkIsNotCaughtUp) {
  QuorumView later = quorum_at(1500);
  later.members[2].log_end = 99;
  const QuorumView view = mark_caught_up(quorum_at(1000), later);
  EXPECT_TRUE(view.is_caught_up(2));
  EXPECT_FALSE(view.is_caught_up(3));
  EXPECT_TRUE(expects_more_fetches(view, std::chrono::seconds(1)));
  EXPECT_FALSE(expects_more_fetches(view, Duration(0)));  // it has been silent for the whole window
}

TEST(Health, EachPartitionCountsUnderItsWorstFault) {
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1, 2, 3})), Kinds{});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1, 2})), Kinds{"under_replicated"});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1})), Kinds{"under_min_isr"});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1, 2}, 1, 3)), Kinds{"under_min_isr"});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {})), Kinds{"offline"});
  EXPECT_EQ(health_of(partition({1}, {1}, 2, 3)), Kinds{});  // the replication factor caps the min ISR
}

TEST(Health, PlaceholdersAndAddedReplicasAreNoFault) {
  EXPECT_EQ(health_of(partition({1, 2, -1}, {1, 2})), Kinds{});
  EXPECT_EQ(health_of(partition({1, -1, -2}, {1})), Kinds{"under_min_isr"});
  SurveyedPartition moving = partition({1, 2, 4, 3}, {1, 2, 3});
  moving.adding = {4};
  EXPECT_EQ(health_of(moving), Kinds{});
}

TEST(Health, NodesThatAreNotUpAreReasons) {
  ClusterState state = cluster_with({});
  state.quorum.members[2].caught_up = false;
  state.brokers[3].condition = BrokerCondition::kUnresponsive;
  state.brokers[4].condition = BrokerCondition::kFenced;
  state.brokers[5].condition = BrokerCondition::kLagging;
  EXPECT_EQ(kinds(judge_health(state)),
            (Kinds{"lagging_voter", "unresponsive_broker", "fenced_broker", "lagging_broker"}));
}

TEST(SafeToStop, TheRemainingIsrMustReachTheMinIsr) {
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1, 2, 3}), 1), Kinds{});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1, 2}), 1), Kinds{"would_be_under_min_isr"});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1, 2}), 3), Kinds{});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1, 2}, 1), 1), Kinds{});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1, 2}, 1, 2), 1), Kinds{"would_be_under_min_isr"});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1}, 1), 1), Kinds{"would_be_offline"});
  EXPECT_EQ(stop_of(partition({1, 2, -1}, {1, 2}), 1), Kinds{"would_be_under_min_isr"});
  EXPECT_EQ(stop_of(partition({1}, {1}), 1), Kinds{"too_few_replicas"});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1}), 2), Kinds{"needed_for_recovery"});
  EXPECT_EQ(stop_of(partition({1, 2, 3}, {1}), 4), Kinds{});
}

TEST(SafeToStop, ADeadBrokerThatIsStillInTheIsrDoesNotCount) {
  EXPECT_EQ(stop_of(partition({3, 4, 5}, {3, 4, 5}), 4, 5), Kinds{"would_be_under_min_isr"});
  EXPECT_EQ(stop_of(partition({3, 4, 5}, {3, 4, 5}), 5, 5), Kinds{});
  // With k=2, an election among five members needs four log ends.
  const SurveyedPartition wide = partition({4, 1, 2, 3, 5}, {4, 1, 2, 3, 5}, 1, 2);
  EXPECT_EQ(stop_of(wide, 4), Kinds{});
  EXPECT_EQ(stop_of(wide, 4, 5), Kinds{"would_be_offline"});
}

TEST(SafeToStop, TheQuorumMustKeepItsMajority) {
  ClusterState state = cluster_with({});
  state.quorum.members[2].caught_up = false;
  EXPECT_EQ(kinds(judge_stop(state, 2).value()), Kinds{"would_lose_quorum"});
  EXPECT_EQ(kinds(judge_stop(state, 3).value()), Kinds{});
  EXPECT_EQ(kinds(judge_stop(state, 4).value()), Kinds{});
  EXPECT_EQ(judge_stop(state, 9).error().code, ErrorCode::kBrokerIdNotRegistered);
}

TEST(SafeToStop, AVoterWhoseBrokerIsFencedDoesNotCount) {
  ClusterState state = cluster_with({});
  state.brokers[3].condition = BrokerCondition::kFenced;
  EXPECT_EQ(kinds(judge_stop(state, 2).value()), Kinds{"would_lose_quorum"});
}

TEST(VoterChange, OnlyACaughtUpObserverIsAdded) {
  QuorumView view = cluster_with({}).quorum;
  EXPECT_EQ(choose_new_voter(view, 4, {}).value(), (Uuid{1, 4}));
  EXPECT_EQ(choose_new_voter(view, 4, Uuid{1, 9}).error().code, ErrorCode::kVoterNotFound);
  EXPECT_EQ(choose_new_voter(view, 2, {}).error().code, ErrorCode::kDuplicateVoter);
  view.members[3].caught_up = false;
  EXPECT_EQ(choose_new_voter(view, 4, {}).error().code, ErrorCode::kVoterNotFound);
  view.members[0].directory_id = {};
  EXPECT_EQ(choose_new_voter(view, 4, {}).error().code, ErrorCode::kUnsupportedVersion);
}

TEST(VoterChange, ARemovalMustLeaveAMajority) {
  QuorumView view = cluster_with({}).quorum;
  EXPECT_EQ(choose_leaving_voter(view, 2, {}).value(), (Uuid{1, 2}));
  EXPECT_EQ(choose_leaving_voter(view, 4, {}).error().code, ErrorCode::kVoterNotFound);
  view.members[2].caught_up = false;
  EXPECT_EQ(choose_leaving_voter(view, 2, {}).error().code, ErrorCode::kPolicyViolation);
  EXPECT_TRUE(choose_leaving_voter(view, 3, {}));
}

TEST(ElectionScope, PartitionsAreSelectedAndBatched) {
  std::vector<TopicInfo> topics{{.name = "a"}, {.name = "b"}};
  for (TopicInfo& topic : topics)
    for (int32_t index = 0; index < 600; ++index) topic.partitions.push_back({.index = index});
  const auto all = election_requests(topics, {.all = true}).value();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].topic_partitions->back().partitions.size(), 400U);
  EXPECT_EQ(all[1].topic_partitions->front().partitions.front(), 400);
  const auto some = election_requests(topics, {{"b"}, {7, 3, 7}}).value();
  ASSERT_EQ(some.at(0).topic_partitions->size(), 1U);
  EXPECT_EQ(some[0].topic_partitions->front().partitions, (std::vector{3, 7}));
  EXPECT_FALSE(election_requests(topics, {{"c"}}));
  EXPECT_FALSE(election_requests(topics, {{"a"}, {600}}));
  EXPECT_FALSE(check_scope({}));
  EXPECT_FALSE(check_scope({{"a"}, {}, true}));
  EXPECT_FALSE(check_scope({{"a", "b"}, {0}}));
}

TEST(DrainStep, FollowsFromTheClusterStateAlone) {
  using enum DrainStep::Kind;
  ClusterState state = cluster_with({partition({4, 1, 2}, {4, 1, 2})});
  state.brokers[3].condition = BrokerCondition::kUnresponsive;
  EXPECT_EQ(next_drain_step(state, 4)->moves, (std::vector<Move>{{"t", 0, {5, 1, 2}}}));
  state.partitions[0] = {"t", 0, 4, {5, 1, 2, 4}, {4, 1, 2}, {5}, {4}};
  EXPECT_EQ(next_drain_step(state, 4)->kind, kAwaitMoves);
  EXPECT_EQ(next_drain_step(state, 5)->kind, kStartMoves);  // a running move to the broker is replaced
  state.partitions[0] = partition({5, 1, 2}, {5, 1, 2});
  EXPECT_EQ(next_drain_step(state, 4)->kind, kAwaitStop);
  state.brokers[4].condition = BrokerCondition::kFenced;
  EXPECT_EQ(next_drain_step(state, 4)->kind, kUnregister);
  state.brokers.erase(4);
  EXPECT_EQ(next_drain_step(state, 4)->kind, kFinished);
  EXPECT_EQ(next_drain_step(state, 5).error().code, ErrorCode::kInvalidReplicationFactor);
}

TEST(DrainStep, NamesWhatStandsInItsWay) {
  ClusterState state = cluster_with({partition({4}, {})});
  EXPECT_EQ(next_drain_step(state, 4).error().code, ErrorCode::kLeaderNotAvailable);
  EXPECT_TRUE(next_drain_step(state, 1)->is_voter);
  state.partitions[0] = {"t", 0, 4, {5, 4}, {4}, {5}, {4}};
  EXPECT_EQ(next_drain_step(state, 4)->stopped_destination, std::nullopt);
  state.brokers[5].condition = BrokerCondition::kFenced;
  EXPECT_EQ(next_drain_step(state, 4)->stopped_destination, 5);
}

TEST(Throttles, CoverSourcesAndDestinationsOfNewAndRunningMoves) {
  std::vector<TopicInfo> topics{{.name = "t"}};
  for (int32_t index = 0; index < 3; ++index)
    topics[0].partitions.push_back({.index = index, .replicas = {1, 2, -1}});
  const std::vector<Reassignment> running{{"t", 0, {1, 4, 2}, {4}, {2}}};
  const std::vector<ReassignmentWish> targets{
      {"t", 1, std::vector{3, 2}}, {"t", 2, std::vector{2, 1}}, {"gone", 0, std::vector{5}}};
  const ThrottlePlan plan = plan_throttles(topics, running, targets);
  ASSERT_EQ(plan.topics.size(), 1U);
  EXPECT_EQ(plan.topics.at("t").leaders, "0:1,0:2,1:1,1:2");
  EXPECT_EQ(plan.topics.at("t").followers, "0:4,1:3");
  EXPECT_EQ(plan.brokers, (std::set{1, 2, 3, 4}));
}

}  // namespace
}  // namespace moldau::cli
