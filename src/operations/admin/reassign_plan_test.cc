#include "operations/admin/reassign_plan.h"

#include <gtest/gtest.h>

#include "operations/admin/throttles.h"

#include <map>

namespace moldau::client {
namespace {

using Replicas = std::vector<int32_t>;

std::vector<Broker> brokers(const std::vector<std::pair<int32_t, std::string>>& racks) {
  std::vector<Broker> out;
  for (const auto& [id, rack] : racks)
    out.push_back({BrokerId(id), {}, rack.empty() ? std::nullopt : std::optional(rack)});
  return out;
}

TopicInfo topic(const std::string& name, const std::vector<Replicas>& partitions) {
  TopicInfo out{.name = name};
  for (size_t i = 0; i < partitions.size(); ++i)
    out.partitions.push_back({.index = static_cast<int32_t>(i), .replicas = partitions[i]});
  return out;
}

Result<std::vector<Move>> moves_for(const std::vector<TopicInfo>& topics, const std::vector<Broker>& all,
                                    const MoveWish& wish) {
  TRY_ASSIGN(MovePlan plan, plan_moves(topics, all, wish));
  return std::move(plan.moves);
}

const std::vector<Broker> kFour = brokers({{1, ""}, {2, ""}, {3, ""}, {4, ""}});

TEST(ReassignPlan, ABrokerIsLeftAndItsReplicasKeepTheirPlaces) {
  const auto moves = moves_for({topic("t", {{1, 2, 3}, {2, 1, 3}, {3, 2, 4}})}, kFour, {.from = {1}});
  ASSERT_TRUE(moves);
  EXPECT_EQ(*moves, (std::vector<Move>{{"t", 0, {4, 2, 3}}, {"t", 1, {2, 4, 3}}}));
}

TEST(ReassignPlan, ReplicasGoToTheBrokersThatAreNamed) {
  const auto moves = moves_for({topic("t", {{1, 2}, {2, 1}, {3, 4}})}, kFour, {.to = {3, 4}});
  ASSERT_TRUE(moves);
  ASSERT_EQ(moves->size(), 2u) << "one is there already";
  std::map<int32_t, int> leaders;
  for (const Move& move : *moves) {
    EXPECT_EQ(std::set<int32_t>(move.replicas.begin(), move.replicas.end()), (std::set<int32_t>{3, 4}));
    ++leaders[move.replicas[0]];
  }
  EXPECT_EQ(leaders[4], 1) << "3 is preferred already once";
}

TEST(ReassignPlan, BalancingFollowsTheRequiredMovesAndKeepsToTheNamedTopics) {
  const auto plan = plan_moves({topic("other", {{2}, {2}}), topic("t", {{1}, {2}, {2}, {3, -1}})}, kFour,
                               {.topics = {"t"}, .from = {1}, .to = {2, 4}, .goal = {.counts = true}});
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->moves, (std::vector<Move>{{"t", 0, {4}}}));
  EXPECT_EQ(plan->pinned, 1);
  EXPECT_EQ(
      plan_moves({topic("t", {{1}, {1}, {2}, {3}})}, kFour, {.goal = {.counts = true}})->moves.at(0).replicas,
      Replicas{4});
}

TEST(ReassignPlan, OnlyOfTopicsThatAreNamedButBesideAllOthers) {
  const auto moves = moves_for({topic("busy", {{3}, {3}, {3}}), topic("t", {{1}, {1}, {1}})}, kFour,
                               {.topics = {"t"}, .from = {1, 2}});
  ASSERT_TRUE(moves);
  EXPECT_EQ(*moves, (std::vector<Move>{{"t", 0, {4}}, {"t", 1, {3}}, {"t", 2, {4}}}));
}

TEST(ReassignPlan, ALowerFactorDropsFencedBrokersFirst) {
  EXPECT_EQ(moves_for({topic("t", {{9, 1, 2}})}, kFour, {.replication_factor = 2}).value(),
            (std::vector<Move>{{"t", 0, {1, 2}}}));
}

TEST(ReassignPlan, RacksAreKeptApart) {
  const auto racked = brokers({{1, "a"}, {2, "b"}, {3, "c"}, {4, "a"}, {5, "b"}});
  const auto moves =
      moves_for({topic("t", {{1, 2, 3}}), topic("u", {{4, 4, 4}})}, racked, {.topics = {"t"}, .from = {1}});
  ASSERT_TRUE(moves);
  EXPECT_TRUE(std::ranges::is_permutation((*moves)[0].replicas, Replicas{4, 2, 3}))
      << "5 carries less, but shares a rack";
}

TEST(ReassignPlan, TheReplicationFactorGoesUpAndDown) {
  const std::vector<TopicInfo> topics{topic("t", {{1}, {2, 3}})};
  auto moves = moves_for(topics, kFour, {.replication_factor = 3});
  ASSERT_TRUE(moves);
  ASSERT_EQ(moves->size(), 2u);
  for (const Move& move : *moves)
    EXPECT_EQ(std::set<int32_t>(move.replicas.begin(), move.replicas.end()).size(), 3u);
  moves = moves_for(topics, kFour, {.from = {2}, .replication_factor = 1});
  ASSERT_TRUE(moves);
  EXPECT_EQ(*moves, (std::vector<Move>{{"t", 1, {3}}})) << "the one to be left goes first";
}

TEST(ReassignPlan, TooFewBrokersAndUnknownOnesAreRefused) {
  const std::vector<TopicInfo> topics{topic("t", {{1, 2, 3}})};
  auto moves = moves_for(topics, kFour, {.to = {3, 4}});
  ASSERT_FALSE(moves);
  EXPECT_EQ(moves.error().message, "t-0: 3 replicas need as many brokers, but only 2 can be used");
  moves = moves_for(topics, kFour, {.to = {3, 9}});
  ASSERT_FALSE(moves);
  EXPECT_EQ(moves.error().message,
            "broker 9 is unknown or fenced; `moldau cluster brokers` lists the brokers");
  EXPECT_TRUE(moves_for(topics, kFour, {.from = {9}})) << "one to be left may be gone";
}

TEST(ReassignPlan, PlansAreThoseOfKafkasTool) {
  const std::string json =
      R"({"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["any","any"]}]})";
  const auto moves = parse_moves(json);
  ASSERT_TRUE(moves) << moves.error().message;
  EXPECT_EQ(*moves, (std::vector<Move>{{"t", 0, {1, 2}}}));
  EXPECT_EQ(moves_json(*moves), json);
  const std::string with_dirs =
      R"({"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["any","/d"]}]})";
  EXPECT_EQ(moves_json(*parse_moves(with_dirs)), with_dirs);
  EXPECT_EQ(log_dirs_of(parse_moves(with_dirs)->at(0)),
            (std::map<ReplicaId, std::string>{{{"t", 0, 2}, "/d"}}));
  EXPECT_TRUE(parse_moves(R"({"partitions":[{"topic":"t","partition":0,"replicas":[1]}]})"));
  for (
      const auto& [text, says] : std::map<std::string, std::string>{
          {"{", ""},
          {"{}", "list of partitions is missing"},
          {R"({"version":2,"partitions":[]})", "the version must be 1"},
          {R"({"version":1,"partitions":[]})", "the list of partitions is empty"},
          {R"({"partitions":[{"topic":"t","replicas":[1]}]})", "needs topic, partition and replicas"},
          {R"({"partitions":[{"topic":"t","partition":0,"replicas":["a"]}]})", "replicas must be broker ids"},
          {R"({"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["/d"]}]})",
           "for each replica"},
          {R"({"partitions":[{"topic":"t","partition":0,"replicas":[1]},{"topic":"t","partition":0,"replicas":[2]}]})",
           "t-0 is listed twice"}}) {
    const auto refused = parse_moves(text);
    ASSERT_FALSE(refused) << text;
    EXPECT_EQ(refused.error().code, ErrorCode::kInvalidRequest);
    EXPECT_NE(refused.error().message.find(says), std::string::npos) << refused.error().message;
  }
}

TEST(ReassignPlan, RunningReassignmentsCountWithTheirTargets) {
  std::vector<TopicInfo> all{{.name = "t", .partitions = {{.index = 0, .replicas = {2, 1}}}}};
  const std::vector<Reassignment> running{
      {"gone", 0, {3}, {}, {}}, {"t", 0, {2, 1}, {2}, {1}}, {"t", 1, {3}, {}, {}}};
  apply_targets(running, all);
  EXPECT_EQ(all[0].partitions[0].replicas, std::vector<int32_t>{2});
}

TEST(ReassignPlan, ProgressCountsEachNewReplicaUpToTheLeadersSize) {
  const Reassignment r{"t", 0, {1, 2, 3, 4}, {2, 3, 4}, {}};
  const PartitionInfo partition{.leader = BrokerId(1), .isr = {1, 2}};
  const ReplicaSizes sizes{{{"t", 0, 1}, {100}}, {{"t", 0, 2}, {60}}, {{"t", 0, 3}, {30}}};
  const CopyProgress progress = copy_progress(r, &partition, sizes).value();
  EXPECT_EQ(progress.copied_bytes, 130);
  EXPECT_EQ(progress.total_bytes, 300);
  EXPECT_FALSE(copy_progress(r, &partition, {}));
}

TEST(ReassignPlan, LowestThrottleRateComparesNumbers) {
  EXPECT_FALSE(lowest_throttle_rate({{1, {}}}));
  EXPECT_EQ(lowest_throttle_rate({{1, {{"leader", "1000"}}}, {2, {{"leader", "900"}, {"follower", "5000"}}}}),
            900);
}

}  // namespace
}  // namespace moldau::client
