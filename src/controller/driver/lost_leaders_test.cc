// What the log tells of a partition whose leader came back without its log. On simulated time.
#include <gtest/gtest.h>

#include "controller/driver/testdata/controller_node.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

class LostLeadersTest : public testing::Test {
 protected:
  // t-0 of brokers 2 and 1, of which 2 alone is in sync.
  void SetUp() override {
    ASSERT_TRUE(w_.until_running());
    const protocol::BrokerHeartbeatRequest beat = w_.register_second();
    ASSERT_TRUE(w_.call(beat));
    protocol::CreateTopicsRequest topic;
    topic.topics.push_back({.name = "t", .num_partitions = -1, .replication_factor = -1});
    topic.topics[0].assignments.push_back({0, {2, 1}});
    ASSERT_EQ(w_.call(topic)->message.topics[0].error_code, 0);
    protocol::AlterPartitionRequest alone{.broker_id = 2, .broker_epoch = beat.broker_epoch};
    alone.topics.push_back({.topic_id = w_.process().image()->topic("t")->id});
    alone.topics[0].partitions.emplace_back().new_isr_with_epochs.push_back({.broker_id = 2});
    ASSERT_TRUE(w_.call(alone));
    ASSERT_EQ(partition().isr, ReplicaList{2});
  }

  PartitionRegistration partition() { return *w_.process().image()->topic("t")->partition(PartitionId(0)); }
  int64_t told() {
    return std::ranges::count_if(w_.log, [](const std::string& line) {
      return line.starts_with("controller: t-0 has no leader and waits for the log of broker 2") &&
             line.ends_with("moldau elect unclean t --partition 0");
    });
  }

  test::ControllerWorld w_{43};
};

TEST_F(LostLeadersTest, the_log_names_partition_broker_and_election_once) {
  w_.world().run_for(60s);  // broker 2 is silent
  ASSERT_FALSE(partition().has_leader());
  EXPECT_EQ(told(), 0) << "it may come back as it was";

  protocol::BrokerRegistrationRequest wiped = w_.registration_of(2);
  wiped.incarnation_id = Uuid{5, 501};
  wiped.log_dirs = {Uuid{6, 601}};
  ASSERT_TRUE(w_.call(wiped));
  w_.world().run_for(31s);
  EXPECT_FALSE(partition().has_leader());
  EXPECT_EQ(told(), 1);
  w_.world().run_for(600s);
  EXPECT_EQ(told(), 1);

  protocol::ElectLeadersRequest unclean{.election_type = 1};
  unclean.topic_partitions.emplace().push_back({.topic = "t", .partitions = {0}});
  ASSERT_TRUE(w_.call(unclean));
  EXPECT_EQ(partition().leader, BrokerId(1));
}

}  // namespace
}  // namespace moldau
