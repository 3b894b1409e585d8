// The pure parts of the operator's commands.
#include <gtest/gtest.h>

#include "admin/health/test_clusters.h"
#include "cli/operate/voter_change.h"
#include "operations/admin/throttles.h"
#include "operations/operate/drain_step.h"
#include "operations/operate/election_scope.h"

namespace moldau::cli {
namespace {

using namespace client;
using namespace health;
using namespace health::testing;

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

TEST(DrainStep, SendsNothingToACordonedBroker) {
  const ClusterState state = cluster_with({partition({4, 1}, {4, 1})});
  EXPECT_EQ(next_drain_step(state, 4, {2, 3, 4})->moves.at(0).replicas, (std::vector{5, 1}));
  EXPECT_EQ(next_drain_step(state, 4, {2, 3, 5}).error().code, ErrorCode::kInvalidReplicationFactor);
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
