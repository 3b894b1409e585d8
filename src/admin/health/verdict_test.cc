#include "admin/health/verdict.h"

#include <gtest/gtest.h>

#include "admin/health/test_clusters.h"

namespace moldau::health {
namespace {

using namespace health::testing;
using Kinds = std::vector<std::string_view>;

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

TEST(QuorumConfirmation, WaitsForRecentMembersButNotBeyondTheWindow) {
  const Duration window = std::chrono::seconds(1);
  QuorumView later = quorum_at(1400);
  later.members[2].last_fetch_ms = 1000;
  QuorumConfirmation confirmation(quorum_at(1000), Instant{}, window);
  EXPECT_FALSE(confirmation.add(later, Instant(window / 2)));
  const QuorumView view = confirmation.add(later, Instant(window)).value().value();
  EXPECT_TRUE(view.is_caught_up(2));
  EXPECT_FALSE(view.is_caught_up(3));
  later.members[1].last_fetch_ms = 1000;
  EXPECT_EQ(confirmation.add(later, Instant(window)).value().error().code, ErrorCode::kNotController);
}

TEST(Health, EachPartitionCountsUnderItsWorstFault) {
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1, 2, 3})), Kinds{});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1, 2})), Kinds{"under_replicated"});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1})), Kinds{"under_min_isr"});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {1, 2}, 1, 3)), Kinds{"under_min_isr"});
  EXPECT_EQ(health_of(partition({1, 2, 3}, {})), Kinds{"offline"});
  EXPECT_EQ(health_of(partition({1}, {1}, 2, 3)), Kinds{});  // the replication factor caps the min ISR
}

TEST(Health, AnOfflineReplicaOfARunningBrokerNamesTheLogDirectory) {
  ClusterState state = cluster_with({partition({1, 2, 4, -1}, {1, 2})});
  state.partitions[0].offline = {4, -1};
  EXPECT_EQ(kinds(judge_health(state)), (Kinds{"offline_log_dir", "under_replicated"}));
  EXPECT_TRUE(judge_health(state).reasons[0].message.starts_with("broker 4 has 1 replica in"));
  state.brokers[4].condition = BrokerCondition::kFenced;
  EXPECT_EQ(kinds(judge_health(state)), (Kinds{"fenced_broker", "under_replicated"}));
}

TEST(Health, PlaceholdersAndAddedReplicasAreNoFault) {
  EXPECT_EQ(health_of(partition({1, 2, -1}, {1, 2})), Kinds{});
  EXPECT_EQ(health_of(partition({1, -1, -2}, {1})), Kinds{"under_min_isr"});
  SurveyedPartition moving = partition({1, 2, 4, 3}, {1, 2, 3});
  moving.adding = {4};
  EXPECT_EQ(health_of(moving), Kinds{});
}

TEST(Health, AnAddedReplicaRaisesTheMinIsrOnceItIsEligible) {
  SurveyedPartition growing = partition({1, 2, 3}, {1});
  growing.adding = {2, 3};
  EXPECT_EQ(health_of(growing), Kinds{});
  growing.has_eligible = true;
  EXPECT_EQ(health_of(growing), Kinds{"under_min_isr"});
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

TEST(SafeToStop, NoRecoveryWaitsForAReplicaWithoutItsDisk) {
  SurveyedPartition p = partition({1, 2, 3}, {1});
  p.offline = {2};
  EXPECT_EQ(stop_of(p, 2), Kinds{});
  EXPECT_EQ(stop_of(p, 3), Kinds{"needed_for_recovery"});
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

}  // namespace
}  // namespace moldau::health
