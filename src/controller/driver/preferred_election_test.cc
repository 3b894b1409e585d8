// Preferred leaders, unasked: once they have been in sync for a minute, and not before (KAFKA-20708). On simulated time.
#include <gtest/gtest.h>

#include "controller/driver/testdata/controller_node.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::ControllerWorld;

// Broker 2 is to lead t-0, and has lost it to broker 1.
class PreferredElectionTest : public testing::Test {
 protected:
  PreferredElectionTest() : w_(41, {.controller = {.session_timeout = 1h, .leader_imbalance_interval = 1s}}) {
    EXPECT_TRUE(w_.until_running());
    beat_ = w_.register_second();
    beat();
    protocol::CreateTopicsRequest topic;
    topic.topics.push_back({.name = "t", .num_partitions = -1, .replication_factor = -1});
    topic.topics[0].assignments.push_back({0, {2, 1}});
    EXPECT_EQ(w_.call(topic)->message.topics[0].error_code, 0);
    EXPECT_EQ(partition().leader, BrokerId(2));
    beat_.want_fence = true;
    beat();
    EXPECT_EQ(partition().leader, BrokerId(1));
    beat_.want_fence = false;
    beat();
  }

  void beat() { EXPECT_TRUE(w_.call(beat_)); }
  PartitionRegistration partition() { return *w_.process().image()->topic("t")->partition(PartitionId(0)); }
  // As its leader, broker 1, proposes.
  void set_isr(std::vector<int32_t> members) {
    const PartitionRegistration p = partition();
    protocol::AlterPartitionRequest request;
    request.broker_id = 1;
    request.broker_epoch = w_.process().lifecycle().epoch().value;
    request.topics.push_back({.topic_id = w_.process().image()->topic("t")->id});
    auto& wish = request.topics[0].partitions.emplace_back();
    wish.leader_epoch = p.leader_epoch.value;
    wish.partition_epoch = p.partition_epoch.value;
    for (int32_t id : members) wish.new_isr_with_epochs.push_back({.broker_id = id, .broker_epoch = -1});
    const auto answer = w_.call(request);
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->message.topics[0].partitions[0].error_code, 0);
  }
  bool leads_within(Duration limit) {
    return w_.until([&] { return partition().leader == BrokerId(2); }, limit);
  }

  ControllerWorld w_;
  protocol::BrokerHeartbeatRequest beat_;
};

TEST_F(PreferredElectionTest, S111_not_while_it_isnt_in_sync_and_a_minute_after_it_is) {
  EXPECT_FALSE(leads_within(120s));
  set_isr({1, 2});
  EXPECT_FALSE(leads_within(59s));
  EXPECT_TRUE(leads_within(3s)) << "at the next check";
  EXPECT_EQ(partition().isr, (ReplicaList{1, 2}));
}

TEST_F(PreferredElectionTest, S111_the_minute_begins_anew_when_it_comes_back) {
  set_isr({1, 2});
  EXPECT_FALSE(leads_within(50s));
  set_isr({1});
  set_isr({1, 2});
  EXPECT_FALSE(leads_within(59s)) << "of the first time there are 109 s now";
  EXPECT_TRUE(leads_within(3s));
}

}  // namespace
}  // namespace moldau
