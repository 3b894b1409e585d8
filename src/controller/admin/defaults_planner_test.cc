#include "controller/admin/defaults_planner.h"

#include <gtest/gtest.h>

#include "controller/partition/partition_change.h"
#include "controller/testdata/controller_requests.h"

namespace moldau {
namespace {

// Three brokers of an older release, under a controller of this one.
class DefaultsTest : public testing::Test {
 protected:
  void SetUp() override {
    c_.options.defaults.accepts_moldau = true;
    c_.start({1, 2, 3});
    c_.settle();
    test::enable_eligible_leaders(c_);
    test::create(c_, "t", {{1, 2, 3}});
  }
  void TearDown() override { EXPECT_EQ(c_.faults, std::vector<std::string>()); }

  void review() {
    c_.settle();
    const auto plan = plan_defaults(c_.view(), {});
    c_.apply(plan);
    text_ = plan.response.text;
    EXPECT_TRUE(plan_defaults(c_.view(), {}).records.empty());
  }
  void restart_with(std::initializer_list<int32_t> ids, DefaultsWish wish = {.accepts_moldau = true}) {
    for (const int32_t id : ids) {
      c_.broker(id).defaults = wish;
      c_.restart(id);
      review();
    }
  }
  void shrink_isr() {
    for (const int32_t id : {2, 3}) c_.kill(id);
    c_.settle();
  }
  const PartitionRegistration& partition() const { return *test::partition(c_, "t"); }
  int32_t min_isr() const {
    return effective_min_isr(c_.image(), *c_.image().topic("t"), partition(), c_.options);
  }
  std::string stored() const {
    const std::string* value = c_.image().config(ConfigType::kBroker, "", kMinIsr);
    return value ? *value : "none";
  }

  test::FakeCluster c_;
  std::string text_;
};

TEST_F(DefaultsTest, TheLastOldNodeTakesTheStoredMinIsrAlong) {
  restart_with({1, 2});
  EXPECT_EQ(defaults_in_force(c_.image()), Defaults::kKafka);
  EXPECT_TRUE(text_.ends_with("=kafka: 3")) << text_;
  EXPECT_EQ(stored(), "1");
  restart_with({3});
  EXPECT_EQ(defaults_in_force(c_.image()), Defaults::kMoldau);
  EXPECT_EQ(stored(), "none");
  EXPECT_EQ(min_isr(), 2);
}

TEST_F(DefaultsTest, TheMinIsrWaitsForAPartitionThatWouldStop) {
  c_.broker(2).lags = c_.broker(3).lags = true;
  restart_with({1, 2, 3});
  ASSERT_EQ(partition().isr.size(), 1U);
  EXPECT_EQ(defaults_in_force(c_.image()), Defaults::kMoldauExceptMinIsr);
  EXPECT_TRUE(text_.ends_with("t-0")) << text_;
  EXPECT_EQ(min_isr(), 1);
  c_.broker(2).lags = c_.broker(3).lags = false;
  review();
  EXPECT_EQ(min_isr(), 2);
}

TEST_F(DefaultsTest, AMinIsrThatAUserHasSetStays) {
  test::set_config(c_, "", kMinIsr, "1");
  restart_with({1, 2, 3});
  EXPECT_EQ(defaults_in_force(c_.image()), Defaults::kMoldau);
  EXPECT_EQ(min_isr(), 1);
}

TEST_F(DefaultsTest, TheMinIsrOfOneBrokersFileBecomesTheClusters) {
  restart_with({1, 2, 3});
  restart_with({2}, {.accepts_moldau = true, .min_isr = 3});
  EXPECT_EQ(stored(), "3");
}

TEST_F(DefaultsTest, GoingBackClearsTheEligibleLeadersOfALeaderThatMayCommitAlone) {
  restart_with({1, 2, 3});
  test::elect(c_, 0);
  shrink_isr();
  ASSERT_FALSE(partition().elr.empty());
  test::set_config(c_, "", kDefaultsKey, "kafka");
  review();
  EXPECT_EQ(stored(), "1");
  EXPECT_TRUE(partition().elr.empty());
}

TEST_F(DefaultsTest, ALowerFactorClearsThemToo) {
  restart_with({1, 2, 3});
  shrink_isr();
  ASSERT_EQ(partition().elr.size(), 1U);
  const int32_t eligible = partition().elr.raw()[0];
  PartitionTarget target{.which = {}, .partition = partition(), .acceptable = [](BrokerId) { return true; }};
  target.assignment = ReplicaAssignment{ReplicaList{1, eligible}, {}, {}};
  target.elr_enabled = true;
  target.min_isr = kMinIsrByReplicas;
  const auto record = change_partition(target, c_.image().metadata_version());
  EXPECT_EQ(record.value().eligible_leader_replicas, std::vector<int32_t>());
}

}  // namespace
}  // namespace moldau
