#include "controller/healing/planner.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <memory>

#include "controller/admin/defaults_planner.h"
#include "controller/healing/journal.h"
#include "controller/testdata/crash_table.h"

namespace moldau::healing {
namespace {

using namespace std::chrono_literals;
using test::FakeCluster;
using Assignments = std::vector<std::vector<int32_t>>;

// Runs a pass in each tick of the cluster, as the driver would.
struct FakeHealer {
  static std::shared_ptr<FakeHealer> attach(FakeCluster& c) {
    auto healer = std::make_shared<FakeHealer>();
    c.on_tick = [healer, &c] { healer->tick(c); };
    return healer;
  }

  void tick(FakeCluster& c) {
    if (std::exchange(term, c.terms) != c.terms) memory = {.term_start = now};
    c.image().brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
      memory.note_broker(id, seen.broker(id), &broker, now);
      if (disk_of) c.sessions().set_disks(id, {disk_of(id)});
    });
    seen = c.image();
    const Plan<Outcome> plan = plan_pass(c.view(), memory, now);
    c.apply(plan);
    last = plan.response;
    completed += last.status.completed;
  }

  std::function<Disk(BrokerId)> disk_of;
  Instant now{};
  Memory memory;
  ClusterImage seen;
  Outcome last;
  int64_t term = 0, completed = 0;
};

// Disks of 100 bytes that hold only topic "t", whose partitions have these sizes.
std::function<Disk(BrokerId)> disks_with(const FakeCluster& c, const std::vector<int64_t>& sizes) {
  return [&c, sizes](BrokerId id) {
    Disk disk{.total_bytes = 100, .usable_bytes = 100, .reserve_bytes = 2};
    for (const TopicPartition& which : c.view().index.carried_by(id)) {
      if (!c.image().partition(which)->isr.contains(id)) continue;
      disk.largest.push_back({which.topic_id, which.partition.value, sizes.at(which.partition.value)});
      disk.usable_bytes -= disk.largest.back().size_bytes;
    }
    disk.replica_bytes = 100 - disk.usable_bytes;
    return disk;
  };
}

void configure(FakeCluster& c, const std::string& key, const std::string& value) {
  test::set_config(c, "", "auto.heal." + key, value);
}

void add_stopped_broker(FakeCluster& c, int32_t id, const std::string& rack) {
  c.broker(id).rack = rack;
  c.kill(id);
}

void begin_with(FakeCluster& c, int32_t brokers, const Assignments& partitions) {
  for (int32_t id = 1; id <= brokers; ++id) c.restart(id);
  c.settle();
  test::create(c, "t", Assignments(partitions.size(), partitions[0]));  // it takes one replication factor
  for (int32_t i = 1; i < std::ssize(partitions); ++i) test::reassign(c, "t", i, partitions[i]);
  c.settle();
  configure(c, "enable", "true");
  c.settle();
}

std::string throttles(const FakeCluster& c) {
  std::string text;
  c.image().configs().for_each([&](const ConfigResource& resource, const ConfigValues& values) {
    values.for_each([&](const std::string& key, const std::string& value) {
      if (key.contains(".throttled."))
        text += fmt::format("{} {}={}; ", resource.name, key.substr(0, key.find('.')), value);
    });
  });
  return text;
}

class HealingTest : public testing::Test {
 protected:
  void TearDown() override {
    invariants_.check_replay(c_);
    EXPECT_EQ(invariants_.faults, std::vector<std::string>());
    EXPECT_EQ(c_.faults, std::vector<std::string>());
  }

  void wait(Duration time) {
    c_.settle();
    healer_->now += time;
    c_.settle();
  }
  // Broker 4 is replacing broker 3, and does not catch up.
  void begin_slow_move(const Assignments& partitions = {{1, 3, 2}}) {
    begin_with(c_, 5, partitions);
    c_.broker(4).lags = c_.broker(5).lags = true;
    c_.kill(3);
    wait(30min);
  }
  ErrorCode set_for_broker(std::string_view broker, std::string_view key, std::string_view value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {.resource_type = 4, .resource_name = broker, .configs = {{.name = key, .value = value}}});
    const auto plan = plan_incremental_alter_configs(c_.view(), request);
    c_.apply(*plan);
    return static_cast<ErrorCode>(plan->response.responses.at(0).error_code);
  }
  std::string replicas(int32_t index = 0) const {
    return fmt::format("{}", fmt::join(test::partition(c_, "t", index)->replicas.raw(), ","));
  }
  size_t count_on(int32_t id) const { return c_.view().index.carried_by(BrokerId(id)).size(); }
  const HealingStatus& status() const { return healer_->last.status; }
  testing::AssertionResult waits_for(std::string_view text) const {
    const std::string all = fmt::format("{}", fmt::join(status().waits_for, "; "));
    return testing::AssertionResult(all.contains(text)) << all;
  }

  test::ClusterInvariants invariants_;
  FakeCluster c_{[this](const FakeCluster& now) { invariants_.check(now); }};
  std::shared_ptr<FakeHealer> healer_ = FakeHealer::attach(c_);
};

TEST_F(HealingTest, IsOffByDefault) {
  c_.start({1, 2, 3});
  c_.settle();
  test::create(c_, "t", {{1, 2}});
  c_.kill(2);
  wait(24h);
  EXPECT_EQ(replicas(), "1,2");
  EXPECT_FALSE(Journal::exists(c_.image()));
}

TEST_F(HealingTest, ReplacesABrokerAfterAnUnbrokenDelay) {
  begin_with(c_, 4, {{1, 3, 2}});
  c_.kill(3);
  wait(29min);
  c_.restart(3);
  c_.settle();
  c_.kill(3);
  wait(29min);
  EXPECT_EQ(replicas(), "1,3,2");
  EXPECT_EQ(healer_->last.next_deadline, healer_->now + 1min);
  wait(1min);
  EXPECT_EQ(replicas(), "1,4,2");
  EXPECT_EQ(status().state(), "idle");
  wait(2min);
  EXPECT_FALSE(healer_->last.next_deadline);
}

TEST_F(HealingTest, ReplacesAnUnregisteredBrokerWithinItsRack) {
  for (const int32_t id : {1, 2, 3, 4}) add_stopped_broker(c_, id, id % 2 == 0 ? "a" : "b");
  begin_with(c_, 4, {{1, 2}});
  c_.kill(2);
  c_.settle();
  test::unregister(c_, 2);
  wait(30min);
  EXPECT_EQ(replicas(), "1,4");
}

TEST_F(HealingTest, SpreadsALostBrokersReplicasOfOneTopic) {
  begin_with(c_, 4, {{1, 3}, {1, 3}});
  wait(1h);  // so brokers 2 and 4 are no longer new
  test::create(c_, "u", Assignments(4, {4}));
  for (const int32_t index : {0, 1}) test::reassign(c_, "t", index, std::vector{1, 3});
  c_.settle();
  c_.kill(3);
  wait(30min);
  EXPECT_EQ(replicas(0), "1,2");
  EXPECT_EQ(replicas(1), "1,4") << "although broker 4 has more of other topics";
}

TEST_F(HealingTest, RemovesOnlyItsOwnThrottles) {
  begin_with(c_, 4, {{1, 2, 3}});
  configure(c_, "throttle.rate", "500");
  set_for_broker("1", "leader.replication.throttled.rate", "7");
  test::set_config(c_, "t", "leader.replication.throttled.replicas", "0:2");
  c_.broker(4).lags = true;
  c_.kill(3);
  wait(30min);
  EXPECT_EQ(throttles(c_),
            "t follower=0:4; t leader=0:2,0:1,0:3; 1 leader=7; 2 leader=500; 3 leader=500; 4 follower=500; ");
  set_for_broker("2", "leader.replication.throttled.rate", "8");
  configure(c_, "throttle.rate", "600");
  c_.settle();
  EXPECT_TRUE(throttles(c_).ends_with("2 leader=8; 3 leader=600; 4 follower=600; "));
  c_.broker(4).lags = false;
  c_.settle();
  EXPECT_EQ(throttles(c_), "t leader=0:2; 1 leader=7; 2 leader=8; ");
}

TEST_F(HealingTest, StartsWithTheSmallestIsrAndKeepsItsLimitAfterAFailover) {
  configure(c_, "max.moves", "1");
  begin_with(c_, 4, {{1, 2, 3}, {1, 3}, {1, 2, 4}});
  c_.broker(4).lags = true;
  c_.kill(3);
  wait(30min);
  c_.failover();
  wait(9s);
  ASSERT_EQ(status().moves.size(), 1U);
  EXPECT_EQ(status().moves.begin()->second, "broker 4 replaces lost broker 3");
  EXPECT_EQ(replicas(1), "1,4,3");
  EXPECT_TRUE(waits_for("auto.heal.max.moves"));
  c_.broker(4).lags = false;
  c_.settle();
  EXPECT_EQ(count_on(3), 0U) << "the delay does not begin again";
}

TEST_F(HealingTest, PausesWhileManyBrokersAreDown) {
  begin_with(c_, 5, {{1, 2, 3}});
  c_.kill(2);
  c_.kill(3);
  wait(1h);
  EXPECT_EQ(status().state(), "paused");
  EXPECT_TRUE(waits_for("2 broker(s) are down (2, 3)"));
  c_.restart(2);
  wait(1min);
  EXPECT_EQ(replicas(), "1,2,3");
  wait(1min);
  EXPECT_EQ(replicas(), "1,2,4");
}

TEST_F(HealingTest, KeepsTheOnlyCopy) {
  begin_with(c_, 3, {{1}, {1, 2}});
  c_.kill(2);
  c_.settle();
  c_.kill(1);
  c_.restart(2);
  wait(1h);
  EXPECT_EQ(replicas(0), "1");
  EXPECT_EQ(replicas(1), "1,2");
  EXPECT_TRUE(waits_for("2 partition(s) still have a replica on a lost broker: there is no leader"));
}

TEST_F(HealingTest, KeepsAPartialCopyWhileThereIsNoLeader) {
  begin_slow_move();
  c_.kill(1);
  c_.kill(2);
  c_.settle();
  configure(c_, "enable", "false");
  wait(1h);
  EXPECT_EQ(replicas(), "1,4,2,3");
  c_.start({1, 2});
  c_.settle();
  EXPECT_EQ(replicas(), "1,3,2");
  EXPECT_EQ(throttles(c_), "");
  EXPECT_FALSE(Journal::exists(c_.image()));
}

TEST_F(HealingTest, ChoosesAnotherTargetIfTheFirstDies) {
  begin_slow_move();
  c_.kill(4);
  wait(1min);
  EXPECT_EQ(replicas(), "1,4,2,3");
  wait(1min);
  EXPECT_EQ(replicas(), "1,5,2,3");
}

TEST_F(HealingTest, CancelsAMoveOnceTheLostBrokerIsInSync) {
  begin_slow_move();
  c_.broker(3).lags = true;
  c_.restart(3);
  c_.settle();
  EXPECT_EQ(replicas(), "1,4,2,3");
  c_.broker(3).lags = false;
  c_.settle();
  EXPECT_EQ(replicas(), "1,3,2");
  EXPECT_EQ(throttles(c_), "");
}

TEST_F(HealingTest, RespectsACancellationAndAUsersTarget) {
  begin_slow_move();
  test::reassign(c_, "t", 0, std::nullopt);
  wait(29min);
  EXPECT_EQ(replicas(), "1,2,3");
  wait(1min);
  EXPECT_EQ(replicas(), "1,2,4,3");
  test::reassign(c_, "t", 0, std::vector{1, 3, 5});
  wait(1h);
  EXPECT_EQ(replicas(), "1,3,5,2,4");
  EXPECT_TRUE(waits_for("a user's reassignment"));
  test::remove(c_, "t");
  c_.settle();
  EXPECT_EQ(throttles(c_), "");
}

TEST_F(HealingTest, AvoidsCordonedAndExcludedBrokers) {
  begin_slow_move();
  c_.broker(4).cordoned = c_.broker(4).dirs;
  c_.settle();
  EXPECT_EQ(replicas(), "1,5,2,3");
  set_for_broker("5", "cordoned.log.dirs", "*");
  c_.settle();
  EXPECT_TRUE(waits_for("no other broker"));
  set_for_broker("5", "cordoned.log.dirs", "");
  for (const char* excluded : {"5", "3"}) {
    configure(c_, "excluded.brokers", excluded);
    wait(1h);
    EXPECT_EQ(replicas(), "1,3,2");
  }
  configure(c_, "excluded.brokers", "");
  configure(c_, "excluded.topics", "t");
  wait(1h);
  EXPECT_EQ(replicas(), "1,3,2");
}

TEST_F(HealingTest, ExtendsTheMoveOfAQuorumTopicThatLosesASecondBroker) {
  test::enable_quorum_acks(c_);
  test::set_config(c_, "", kQuorumRequiredAcks, "3");
  configure(c_, "max.down.brokers", "2");
  begin_slow_move();
  c_.kill(2);
  c_.broker(4).lags = c_.broker(5).lags = false;
  c_.settle();
  EXPECT_EQ(replicas(), "1,4,2,3");
  wait(30min);
  EXPECT_EQ(replicas(), "1,4,5");
}

TEST_F(HealingTest, FillsANewBrokerOnceWithTheFewestMoves) {
  begin_with(c_, 3, Assignments(20, {1, 2, 3}));
  c_.start({4});
  wait(1min);
  EXPECT_EQ(count_on(4), 0U);
  wait(1min);
  for (const int32_t id : {1, 2, 3, 4}) EXPECT_EQ(count_on(id), 15U);
  EXPECT_EQ(healer_->completed, 15);
  for (int32_t i = 0; i < 20; ++i) test::reassign(c_, "t", i, std::vector{1, 2, 3});
  c_.settle();
  c_.failover();
  wait(1h);
  EXPECT_EQ(count_on(4), 0U);
}

TEST_F(HealingTest, AReplacedBrokerGetsItsShareWhenItReturns) {
  begin_with(c_, 3, {{1, 2}, {2, 3}, {3, 1}});
  c_.kill(3);
  wait(30min);
  EXPECT_EQ(count_on(3), 0U);
  c_.restart(3);
  wait(2min);
  EXPECT_EQ(count_on(3), 2U);
}

TEST_F(HealingTest, AMoveWithoutProgressGetsAnotherTarget) {
  begin_slow_move();
  wait(1h);
  EXPECT_EQ(count_on(4), 1U) << "its size is unknown";
  int64_t copied = 0;
  healer_->disk_of = [&](BrokerId /*id*/) {
    return Disk{.largest = {{c_.image().topic("t")->id, 0, copied}}};
  };
  for (; copied < 5; ++copied) wait(4min);
  EXPECT_EQ(count_on(4), 1U);
  wait(6min);
  EXPECT_EQ(count_on(4), 0U);
  EXPECT_EQ(count_on(5), 1U);
  configure(c_, "throttle.rate", "1024");
  wait(1h);
  EXPECT_EQ(count_on(5), 1U) << "one fetch may take that long";
}

TEST_F(HealingTest, TheOnlySpareIsTriedAgain) {
  configure(c_, "excluded.brokers", "5");
  healer_->disk_of = [&](BrokerId /*id*/) {
    const TopicImage* topic = c_.image().topic("t");
    return topic ? Disk{.largest = {{topic->id, 0, 0}}} : Disk{};
  };
  begin_slow_move();
  wait(6min);
  EXPECT_EQ(healer_->memory.stuck_at.size(), 1U);
  EXPECT_EQ(count_on(4), 1U);
}

TEST_F(HealingTest, ALostBrokerTakesTheSlotOfAnotherMove) {
  configure(c_, "max.moves", "1");
  begin_with(c_, 3, {{1}, {1}, {1}, {2, 3}});
  c_.start({4});
  c_.broker(4).lags = true;
  wait(2min);
  ASSERT_EQ(status().moves.size(), 1U);
  c_.kill(3);
  wait(30min);
  EXPECT_EQ(status().moves.size(), 1U);
  EXPECT_EQ(replicas(3), "2,4,3");
}

TEST_F(HealingTest, RestoresTheRacksOfPlaceholdersThatWereFilledInTwoZones) {
  c_.options.broker_configs["enable.under.replicated.topic.creation"] = "true";
  for (const int32_t id : {1, 2, 3, 4}) add_stopped_broker(c_, id, std::to_string(id % 3));
  c_.start({1, 2});
  c_.settle();
  test::create(c_, "t", {}, 4, 3);
  configure(c_, "enable", "true");
  c_.start({4});
  wait(1h);
  EXPECT_EQ(count_on(4), 4U);
  c_.start({3});
  wait(2min);
  wait(1h);
  EXPECT_EQ(count_on(2), 4U);
  EXPECT_EQ(count_on(3), 4U);
  EXPECT_EQ(healer_->completed, 4);
}

TEST_F(HealingTest, MovesTheLargestReplicaThatFitsOffAFillingDisk) {
  healer_->disk_of = disks_with(c_, {60, 20, 10, 30});
  begin_with(c_, 2, {{1}, {1}, {1}, {2}});
  wait(2min);
  wait(1h);
  EXPECT_EQ(replicas(1), "2");
  EXPECT_EQ(healer_->completed, 1);
  healer_->disk_of = disks_with(c_, {70, 40, 20, 30});
  wait(1h);
  EXPECT_EQ(healer_->completed, 1);
  EXPECT_TRUE(waits_for("a disk of broker 1 is above"));
}

TEST_F(HealingTest, GivesUpATargetWhoseDiskRunsFull) {
  begin_slow_move();
  healer_->disk_of = [](BrokerId id) {
    return Disk{.total_bytes = 100, .usable_bytes = id.value == 4 ? 2 : 50, .reserve_bytes = 2};
  };
  c_.settle();
  EXPECT_EQ(replicas(), "1,3,2");
  wait(30min);
  EXPECT_EQ(replicas(), "1,5,2,3");
}

TEST_F(HealingTest, RefusesBadSettingsAndDropsUnknownJournalEntries) {
  begin_with(c_, 1, {{1}});
  EXPECT_EQ(set_for_broker("1", "auto.heal.enable", "true"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(set_for_broker("", "auto.heal.max.moves", "0"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(set_for_broker("", "auto.heal.excluded.brokers", "1,x"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(set_for_broker("-1", "started", "true"), ErrorCode::kInvalidRequest);
  const ClusterImage before = c_.image();
  const std::string move = "move," + before.topic("t")->id.text() + ",0";
  for (const char* value : {"", "lost", "lost,1", "odd,1,2", "lost,7,8"}) {
    OwnPlan plan;
    for (const char* key : {move.c_str(), "", "throttled,x"})
      add_config_record(plan.records, {ConfigType::kBroker, "-1"}, key, value);
    c_.apply(plan);
    c_.settle();
    EXPECT_TRUE(c_.image().same_content(before)) << value;
  }
}

// settle() fails if the moves never end.
TEST(HealingProperties, RandomClustersComeToRestWithEveryReplicaInSync) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    size_t least_in_sync = 3;
    FakeCluster c(
        [&](const FakeCluster& now) {
          for (int32_t i = 0; test::partition(now, "t", i); ++i)
            EXPECT_GE(test::partition(now, "t", i)->isr.size(), least_in_sync);
        },
        seed);
    const auto draw = [&](uint32_t bound) { return static_cast<int32_t>(c.random.below(bound)); };
    for (int32_t id = 1; id <= 7; ++id) add_stopped_broker(c, id, std::to_string(draw(4)));
    std::vector<int64_t> sizes(10);
    for (int64_t& size : sizes) size = 7 + draw(4);
    FakeHealer::attach(c)->disk_of = disks_with(c, sizes);
    configure(c, "delay.ms", "0");
    configure(c, "max.moves", std::to_string(1 + draw(4)));
    begin_with(c, 5, Assignments(10, {1, 2, 3}));
    c.start({6, 7});
    c.settle();
    least_in_sync = 2;
    const int32_t victim = 1 + draw(7);
    c.kill(victim);
    c.settle();
    EXPECT_TRUE(c.view().index.carried_by(BrokerId(victim)).empty());
    least_in_sync = 3;
    c.restart(victim);
    c.settle();
    EXPECT_EQ(throttles(c), "");
    EXPECT_EQ(c.faults, std::vector<std::string>());
  }
}

// Crashes the controller before and after each batch. Every time, healing must finish by itself and clean up.
void sweep_crashes(const std::function<void(FakeCluster&, FakeHealer&)>& prepare,
                   const test::CrashPreparation& act, int32_t broker, size_t replicas_in_the_end) {
  const auto prepare_all = [&](FakeCluster& c) {
    configure(c, "delay.ms", "0");
    configure(c, "max.moves", "1");
    prepare(c, *FakeHealer::attach(c));
  };
  const auto is_done = [&](const FakeCluster& c) {
    const Journal journal = Journal::read(c.image());
    return c.view().index.carried_by(BrokerId(broker)).size() == replicas_in_the_end &&
           throttles(c).empty() && journal.moves.empty() && journal.throttles.empty();
  };
  test::CrashExploration exploration;
  const auto rows = exploration.explore({"healing", prepare_all, act, is_done, 4});
  EXPECT_GT(rows.size(), 5U);
  for (const test::CrashRow& row : rows)
    EXPECT_EQ(row.before_commit + " " + row.after_commit, "complete complete") << row.step;
  EXPECT_EQ(exploration.faults, std::vector<std::string>());
}

TEST(HealingCrashes, LostBroker) {
  for (const char* acks : {"-1", "2"}) {
    sweep_crashes(
        [&](FakeCluster& c, FakeHealer&) {
          test::enable_quorum_acks(c);
          test::set_config(c, "", kQuorumRequiredAcks, acks);
          begin_with(c, 4, {{1, 2, 3}});
        },
        [](FakeCluster& c) { c.kill(3); }, 3, 0);
  }
}

TEST(HealingCrashes, NewBroker) {
  sweep_crashes(
      [](FakeCluster& c, FakeHealer&) {
        begin_with(c, 2, Assignments(3, {1, 2}));
      },
      [](FakeCluster& c) { c.start({4}); }, 4, 2);
}

TEST(HealingCrashes, RackSpread) {
  sweep_crashes(
      [](FakeCluster& c, FakeHealer&) {
        for (const int32_t id : {1, 2, 4}) add_stopped_broker(c, id, id == 4 ? "a" : "b");
        begin_with(c, 2, {{1, 2}});
      },
      [](FakeCluster& c) { c.start({4}); }, 4, 1);
}

TEST(HealingCrashes, FillingDisk) {
  sweep_crashes(
      [](FakeCluster& c, FakeHealer& healer) {
        healer.disk_of = disks_with(c, {50, 40});
        begin_with(c, 1, {{1}, {1}});
      },
      [](FakeCluster& c) { c.start({4}); }, 4, 1);
}

TEST_F(HealingTest, EvensOutSizesOnlyIfAskedAndThenRests) {
  begin_with(c_, 2, {{1}, {1}, {1}, {2}});
  healer_->disk_of = disks_with(c_, {30, 10, 10, 10});
  configure(c_, "balance.min.bytes", "1");
  wait(30min);
  configure(c_, "balance.min.bytes", "41");
  configure(c_, "balance.enable", "true");
  wait(30min);
  EXPECT_EQ(healer_->completed, 0);
  configure(c_, "balance.min.bytes", "1");
  for (int round = 0; round < 5; ++round) wait(30min);
  EXPECT_EQ(healer_->completed, 2);
  EXPECT_EQ(healer_->disk_of(BrokerId(1)).replica_bytes, 30);
}

TEST_F(HealingTest, APartitionThatMakesEachBrokerTheFullestMovesEverMoreSeldom) {
  begin_with(c_, 2, {{1}});
  healer_->disk_of = [all = disks_with(c_, {10})](BrokerId id) {
    Disk disk = all(id);
    disk.replica_bytes *= 4;
    return disk;
  };
  configure(c_, "balance.min.bytes", "1");
  configure(c_, "balance.enable", "true");
  for (int round = 0; round < 60; ++round) wait(5min);
  EXPECT_EQ(healer_->completed, 4);
}

TEST_F(HealingTest, ABrokerThatGaveUpBytesIsNotFilledByCountAgain) {
  begin_with(c_, 2, Assignments(6, {1}));
  healer_->disk_of = [all = disks_with(c_, {2, 2, 2, 2, 2, 2})](BrokerId id) {
    Disk disk = all(id);
    disk.replica_bytes += id == BrokerId(2) ? 12 : 0;
    return disk;
  };
  configure(c_, "balance.min.bytes", "1");
  configure(c_, "balance.enable", "true");
  for (int round = 0; round < 10; ++round) {
    // A held partition keeps broker 2 new.
    healer_->memory.held_since[{c_.image().topic("t")->id, PartitionId(0)}] = healer_->now;
    wait(5min);
  }
  EXPECT_EQ(healer_->completed, 6);
}

class GrowthTest : public HealingTest {
 protected:
  void SetUp() override {
    c_.options.defaults.accepts_moldau = true;
    healer_->disk_of = [](BrokerId) {
      return Disk{.total_bytes = 100, .usable_bytes = 100, .reserve_bytes = 2};
    };
    join(1);
    c_.apply(plan_defaults(c_.view(), {}));
    test::enable_eligible_leaders(c_);
    test::create(c_, "t", {}, 2);
  }
  void join(int32_t id) {
    c_.broker(id).defaults.accepts_moldau = true;
    c_.restart(id);
    c_.settle();
  }
  std::string sorted_replicas(int32_t index = 0) {
    std::vector<int32_t> ids = test::partition(c_, "t", index)->replicas.to_vector();
    std::ranges::sort(ids);
    return fmt::format("{}", fmt::join(ids, ","));
  }
  bool has_goal() const { return replica_goal(c_.image(), c_.image().topic("t")->id).has_value(); }
};

TEST_F(GrowthTest, ADefaultFactorGainsReplicasUpToThreeUnderAThrottle) {
  test::create(c_, "chosen", {}, 1, 1);
  c_.broker(2).lags = true;
  join(2);
  EXPECT_TRUE(throttles(c_).contains("t follower=0:2,1:2"));
  c_.failover();
  c_.broker(2).lags = false;
  for (const int32_t id : {3, 4}) join(id);
  EXPECT_EQ(sorted_replicas(0) + " " + sorted_replicas(1), "1,2,3 1,2,3");
  EXPECT_TRUE(test::has_replicas(c_, "chosen", {1}));
  EXPECT_FALSE(has_goal());
  EXPECT_EQ(throttles(c_), "");
}

TEST_F(GrowthTest, AMoveToABrokerThatDiesIsGivenUp) {
  c_.broker(2).lags = true;
  join(2);
  c_.kill(2);
  wait(3min);
  EXPECT_EQ(replicas(), "1");
  join(3);
  EXPECT_EQ(sorted_replicas(), "1,3");
}

TEST_F(GrowthTest, BrokersInOtherRacksGetTheirShareOfThePreferredLeaders) {
  test::create(c_, "wide", {}, 6);
  for (const int32_t id : {2, 3}) {
    c_.broker(id).rack = fmt::format("rack-{}", id);
    join(id);
  }
  std::map<int32_t, int> leaders;
  c_.image().topic("wide")->partitions.for_each(
      [&](PartitionId, const PartitionRegistration& p) { ++leaders[p.replicas.raw().front()]; });
  EXPECT_EQ(leaders, (std::map<int32_t, int>{{1, 2}, {2, 2}, {3, 2}}));
}

TEST_F(GrowthTest, AChangedFactorOrADeletionEndsTheGoal) {
  join(2);
  test::reassign(c_, "t", 0, {{2}});
  join(3);
  EXPECT_EQ(replicas(0) + " " + sorted_replicas(1), "2 1,2");
  c_.kill(3);
  c_.settle();
  test::create(c_, "gone", {}, 1);
  const Uuid gone = c_.image().topic("gone")->id;
  EXPECT_EQ(replica_goal(c_.image(), gone), 3);
  test::remove(c_, "gone");
  EXPECT_EQ(replica_goal(c_.image(), gone), std::nullopt);
}

}  // namespace
}  // namespace moldau::healing
