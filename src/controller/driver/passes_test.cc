// Operations on a broker with more partitions than one pass may change: others get their turn in between.
#include <gtest/gtest.h>

#include "controller/driver/testdata/controller_node.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::ControllerWorld;

// A second broker, which leads "many" and follows nobody.
class PassesTest : public testing::Test {
 protected:
  static constexpr int kPartitions = 100;

  PassesTest() : w_(31, {.controller = {.changes_per_pass = 10}}) {
    EXPECT_TRUE(w_.until_running());
    beat_ = w_.register_second();
    EXPECT_FALSE(w_.call(beat_)->message.is_fenced);
    EXPECT_EQ(create("many", kPartitions)->message.topics[0].error_code, 0);
    EXPECT_EQ(led_by(2), kPartitions);
  }

  static protocol::CreateTopicsRequest creation(std::string_view name, int partitions) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = -1, .replication_factor = -1});
    for (int32_t i = 0; i < partitions; ++i) request.topics[0].assignments.push_back({i, {2, 1}});
    return request;
  }
  Result<ports::Kept<protocol::CreateTopicsResponse>> create(std::string_view name, int partitions) {
    return w_.call(creation(name, partitions));
  }
  int led_by(int32_t id) {
    int count = 0;
    w_.process().image()->topic("many")->partitions.for_each(
        [&](PartitionId, const PartitionRegistration& p) { count += p.leader == BrokerId(id); });
    return count;
  }

  ControllerWorld w_;
  protocol::BrokerHeartbeatRequest beat_;
};

TEST_F(PassesTest, a_topic_is_created_while_a_broker_with_many_partitions_is_fenced) {
  beat_.want_fence = true;
  std::optional<bool> fenced, created;
  bool others_first = false;
  w_.node().post([&] {
    Controller& controller = w_.process().controller();
    const ports::RequestContext caller{.lane = &w_.process().lane()};
    controller.submit<protocol::BrokerHeartbeatRequest>(
        caller, {beat_, {}, {}}, [&](Result<ports::Kept<protocol::BrokerHeartbeatResponse>> a) {
          fenced = a && a->message.is_fenced;
        });
    controller.submit<protocol::CreateTopicsRequest>(
        caller, {creation("between", 1), {}, {}}, [&](Result<ports::Kept<protocol::CreateTopicsResponse>> a) {
          created = a && a->message.topics[0].error_code == 0;
        });
    protocol::BrokerHeartbeatRequest own{.broker_id = 1,
                                         .broker_epoch = w_.process().lifecycle().epoch().value,
                                         .current_metadata_offset = 1000};
    controller.submit<protocol::BrokerHeartbeatRequest>(
        caller, {own, {}, {}}, [&](Result<ports::Kept<protocol::BrokerHeartbeatResponse>> a) {
          others_first = a && !a->message.is_fenced && !fenced;
        });
  });
  ASSERT_TRUE(w_.until([&] { return fenced && created; }));
  EXPECT_TRUE(*fenced && *created);
  EXPECT_TRUE(others_first);
  EXPECT_EQ(led_by(1), kPartitions);
  const PartitionRegistration* between = w_.process().image()->topic("between")->partition(PartitionId(0));
  EXPECT_EQ(between->leader, BrokerId(1));
  EXPECT_EQ(between->leader_epoch, LeaderEpoch(1))
      << "it was created when broker 2 could lead, and then moved";
  EXPECT_TRUE(w_.process().image()->broker(BrokerId(2))->fenced);
}

TEST_F(PassesTest, a_silent_broker_with_many_partitions_is_fenced_in_passes) {
  ASSERT_TRUE(w_.until([&] { return !w_.process().image()->is_active(BrokerId(2)); }));
  EXPECT_EQ(led_by(1), kPartitions);
  const auto passes = std::ranges::count_if(w_.log, [](const std::string& line) {
    return line.starts_with("controller: elected a new leader for 10 partitions: ");
  });
  EXPECT_EQ(passes, kPartitions / 10) << "one line for each pass";
  EXPECT_TRUE(w_.process().image()->is_active(BrokerId(1)));
}

TEST_F(PassesTest, ABrokerThatDiesBetweenThePassesOfItsUnfencingLosesItsLeaderships) {
  protocol::CreateTopicsRequest alone = creation("alone", kPartitions);
  for (auto& assignment : alone.topics[0].assignments) assignment.broker_ids = {2};
  ASSERT_EQ(w_.call(alone)->message.topics[0].error_code, 0);
  ASSERT_TRUE(w_.until([&] { return !w_.process().image()->is_active(BrokerId(2)); }));
  const auto has_leader = [&] {
    return w_.process().image()->topic("alone")->partition(PartitionId(0))->has_leader();
  };
  w_.node().post([&] {
    Controller& controller = w_.process().controller();
    controller.submit<protocol::BrokerHeartbeatRequest>({.lane = &w_.process().lane()}, {beat_, {}, {}},
                                                        [](auto&&) {});
    controller.retire([] {});  // refuses the second pass
  });
  ASSERT_TRUE(w_.until(has_leader));
  ASSERT_TRUE(w_.process().image()->broker(BrokerId(2))->fenced);
  w_.world().crash(w_.node(), sim::Crash::kPowerLoss);
  w_.world().start(w_.node());
  ASSERT_TRUE(w_.until_running());
  EXPECT_TRUE(w_.until([&] { return !has_leader(); }));
}

TEST_F(PassesTest, TwoFencingsInPassesDoNotHandPartitionsBackAndForth) {
  protocol::CreateTopicsRequest unclean = creation("unclean", kPartitions);
  unclean.topics[0].configs.push_back({"unclean.leader.election.enable", "true"});
  ASSERT_EQ(w_.call(unclean)->message.topics[0].error_code, 0);
  protocol::BrokerHeartbeatRequest own{.broker_id = 1,
                                       .broker_epoch = w_.process().lifecycle().epoch().value};
  own.want_fence = beat_.want_fence = true;
  int fenced = 0;
  w_.node().post([&] {
    for (const auto& heartbeat : {beat_, own})
      w_.process().controller().submit<protocol::BrokerHeartbeatRequest>(
          {.lane = &w_.process().lane()}, {heartbeat, {}, {}},
          [&](const auto& response) { fenced += response && response->message.is_fenced; });
  });
  ASSERT_TRUE(w_.until([&] { return fenced == 2; }, 1s));
  EXPECT_LE(w_.process().image()->topic("unclean")->partition(PartitionId(0))->leader_epoch, LeaderEpoch(3));
}

TEST_F(PassesTest, a_broker_with_many_partitions_shuts_down_in_order) {
  beat_.want_shut_down = true;
  protocol::BrokerHeartbeatResponse answer;
  for (int beats = 0; beats < 20 && !answer.should_shut_down; ++beats) {
    const auto beaten = w_.call(beat_);
    ASSERT_TRUE(beaten) << beaten.error().message;
    answer = beaten->message;
    EXPECT_EQ(led_by(1), kPartitions) << "with the first answer all have moved";
    beat_.current_metadata_offset = 100'000;
    w_.world().run_for(2s);
  }
  EXPECT_TRUE(answer.should_shut_down);
  EXPECT_TRUE(w_.process().image()->broker(BrokerId(2))->in_controlled_shutdown);
  EXPECT_TRUE(w_.process().image()->broker(BrokerId(2))->fenced);
}

}  // namespace
}  // namespace moldau
