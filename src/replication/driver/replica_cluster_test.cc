// Brokers that replicate from each other, with everything that can happen to them in between.
#include "replication/driver/testdata/replica_cluster.h"

#include <tuple>

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::ReplicaCluster;

TEST(ReplicaCluster, what_is_acknowledged_is_on_all_replicas) {
  ReplicaCluster c({.seed = 1});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  for (int i = 0; i < 40; ++i) {
    const auto sent = c.produce(i % c.partitions());
    ASSERT_TRUE(sent);
    ASSERT_TRUE(c.world().run_until([&] { return sent->outcome.has_value(); }, 5s));
    ASSERT_EQ(sent->outcome->error, ErrorCode::kNone);
    for (int b = 0; b < c.brokers(); ++b)
      ASSERT_GT(c.node(b).partition(c.id(i % c.partitions()))->log().log_end(), sent->outcome->base_offset);
  }
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.check_logs();
}

TEST(ReplicaCluster, with_too_few_in_sync_a_produce_is_refused_and_acks_that_wait_run_out) {
  ReplicaCluster c({.seed = 2, .partitions = 1});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.world().network().isolate(1);
  c.world().network().isolate(2);
  const auto waits = c.produce(0, 1000);
  ASSERT_TRUE(c.world().run_until([&] { return waits->outcome.has_value(); }, 2s));
  EXPECT_EQ(waits->outcome->error, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(waits->outcome->base_offset, Offset(0));
  ASSERT_TRUE(c.world().run_until([&] { return c.registration(0).isr.size() == 1; }, 20s));
  c.world().run_for(1s);
  const auto refused = c.produce(0);
  ASSERT_TRUE(c.world().run_until([&] { return refused->outcome.has_value(); }, 5s));
  EXPECT_EQ(refused->outcome->error, ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(c.node(0).partition(c.id(0))->high_watermark(), Offset(0)) << "KIP-966";
  c.world().network().heal_all();
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 30s));
  EXPECT_EQ(c.node(0).partition(c.id(0))->high_watermark(), Offset(1));
}

TEST(ReplicaCluster, an_isr_and_a_min_isr_from_one_image_take_effect_together) {
  for (const auto& [before, after, committed] : {std::tuple{1, 2, 0}, {2, 1, 1}}) {
    ReplicaCluster c({.seed = 4, .partitions = 1});
    c.change_with_min_isr(0, {}, {1, 2, 3}, before);
    ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
    c.world().network().isolate(2);
    const auto sent = c.produce(0);
    const auto elected = c.node(1).partition(c.id(0));
    ASSERT_TRUE(c.world().run_until([&] { return elected->log().log_end() == Offset(1); }, 2s));
    c.world().network().isolate(0);
    c.change_with_min_isr(0, 2, {2}, after);
    ASSERT_TRUE(c.world().run_until([&] { return sent->outcome && elected->leads(); }, 2s));
    EXPECT_EQ(sent->outcome->error, ErrorCode::kNotLeaderOrFollower);
    EXPECT_EQ(elected->high_watermark(), Offset(committed));
  }
}

TEST(ReplicaCluster, a_leader_that_is_deposed_tells_those_who_wait_who_leads_now) {
  ReplicaCluster c({.seed = 3, .partitions = 1});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.world().network().isolate(1);
  c.world().network().isolate(2);
  const auto sent = c.produce(0, 60000);
  c.world().run_for(100ms);
  ASSERT_FALSE(sent->outcome);
  c.move_leader(0);
  ASSERT_TRUE(c.world().run_until([&] { return sent->outcome.has_value(); }, 2s));
  EXPECT_EQ(sent->outcome->error, ErrorCode::kNotLeaderOrFollower);
  ASSERT_TRUE(sent->outcome->leader);
  EXPECT_EQ(sent->outcome->leader->id, c.registration(0).leader);
  EXPECT_EQ(sent->outcome->leader->epoch, c.registration(0).leader_epoch);
  c.world().network().heal_all();
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 30s));
  c.check_logs();
}

TEST(ReplicaCluster, followers_fetch_from_a_leader_that_is_unfenced_after_its_election) {
  ReplicaCluster c({.seed = 1, .partitions = 1});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  for (const int broker : {2, 1, 0}) c.fence(broker);
  c.unfence(1);
  c.unfence(2);
  c.elect(0, 0);
  c.world().run_for(1s);
  ASSERT_EQ(c.node(1).fetchers().fetchers(), 0u);
  c.unfence(0);
  EXPECT_TRUE(c.world().run_until([&] { return c.settled(); }, 5s));
}

TEST(ReplicaCluster, a_replica_that_moves_away_takes_its_log_along) {
  ReplicaCluster c({.seed = 4, .partitions = 1});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.produce(0);
  ASSERT_TRUE(c.world().run_until([&] { return c.acked() == 1; }, 5s));
  c.change_replicas(0, {1, 2}, {1, 2});
  ASSERT_TRUE(c.world().run_until([&] { return !c.node(2).partition(c.id(0)); }, 5s));
  EXPECT_EQ(c.node(2).fetchers().fetchers(), 0u);
  c.change_replicas(0, {1, 2, 3}, {1, 2});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.check_logs();
}

TEST(ReplicaCluster, records_are_deleted_once_the_one_that_is_waited_for_is_fenced) {
  ReplicaCluster c({.seed = 5, .partitions = 1});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.world().network().isolate(2);
  for (int i = 0; i < 30; ++i) c.produce(0);
  ASSERT_TRUE(c.world().run_until([&] { return c.registration(0).isr.size() == 2; }, 20s));
  ASSERT_TRUE(
      c.world().run_until([&] { return c.node(0).partition(c.id(0))->high_watermark() == Offset(30); }, 5s));
  const auto deleted = c.delete_records(0, Offset(25));
  c.world().run_for(2s);  // the other follower has asked in vain by now, twice
  EXPECT_FALSE(deleted->has_value());
  c.fence(2);
  ASSERT_TRUE(c.world().run_until([&] { return deleted->has_value(); }, 1500ms));
  EXPECT_EQ((*deleted)->error, ErrorCode::kNone);
}

// Broker 2 is cut off; the others get 30 records in partition 0, and delete 25 of them.
void leave_behind(ReplicaCluster& c) {
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  c.world().network().isolate(2);
  c.produce(0, 20'000);  // a follower that has all records stays in the ISR
  ASSERT_TRUE(c.world().run_until([&] { return c.registration(0).isr.size() == 2; }, 20s));
  for (int i = 1; i < 30; ++i) c.produce(0);
  ASSERT_TRUE(c.world().run_until([&] { return c.acked() == 30; }, 5s));
  // The one that is cut off counts until it is fenced: only the others are waited for then.
  c.fence(2);
  c.world().run_for(1s);
  const auto deleted = c.delete_records(0, Offset(25));
  ASSERT_TRUE(c.world().run_until([&] { return deleted->has_value(); }, 5s));
  EXPECT_EQ((*deleted)->error, ErrorCode::kNone);
  EXPECT_EQ((*deleted)->low_watermark, Offset(25));
}

TEST(ReplicaCluster, a_follower_that_was_left_behind_begins_where_the_leaders_log_begins) {
  ReplicaCluster c({.seed = 5, .partitions = 1});
  leave_behind(c);
  EXPECT_EQ(c.node(1).partition(c.id(0))->log().log_start(), Offset(25)) << "the follower's, too";
  c.world().network().heal_all();
  c.unfence(2);
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 60s));
  EXPECT_EQ(c.node(2).partition(c.id(0))->log().log_start(), Offset(25));
  EXPECT_EQ(c.node(2).partition(c.id(0))->log().log_end(), Offset(30));
}

TEST(ReplicaCluster, where_the_leaders_log_begins_is_learnt_over_a_slow_link_while_leaderships_move) {
  ReplicaCluster c({.seed = 7});
  leave_behind(c);
  c.world().network().heal_all();
  c.slower = 150ms;
  c.unfence(2);
  for (int i = 0; i < 600; ++i) {
    c.world().run_for(7ms);
    c.move_leader(1 + i % 3);
  }
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 60s));
  EXPECT_EQ(c.node(2).partition(c.id(0))->log().log_start(), Offset(25));
}

TEST(ReplicaCluster, a_new_leader_is_fetched_from_while_a_fetch_waits_there) {
  ReplicaCluster c({.seed = 6});
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 20s));
  for (int i = 0; i < 20; ++i) {
    c.world().run_for(std::chrono::milliseconds(700 + 37 * i));  // all that follow wait by now
    c.move_leader(i % c.partitions());
    const Instant since = c.world().now();
    auto sent = c.produce(i % c.partitions());
    const auto acknowledged = [&] {
      if (sent->outcome && sent->outcome->error == ErrorCode::kNone) return true;
      if (sent->outcome) sent = c.produce(i % c.partitions());  // the new leader didn't know yet
      return false;
    };
    ASSERT_TRUE(c.world().run_until(acknowledged, 5s));
    EXPECT_LT(c.world().now() - since, 300ms) << i << ": replica.fetch.wait.max.ms is 500";
  }
}

// One run: clients, and faults of some kinds, then peace.
void storm(uint64_t seed, bool power, int& truncations) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  ReplicaCluster c({.seed = seed});
  c.world().on_log([&](sim::SimNode&, io::Level, std::string_view, std::string_view line) {
    if (line.find("truncating from") != line.npos) ++truncations;
  });
  sim::Prng dice(seed, "storm");
  for (int step = 0; step < 120 && !testing::Test::HasFailure(); ++step) {
    for (uint64_t n = dice.below(4); n > 0; --n) {
      const int partition = static_cast<int>(dice.below(4));
      if (dice.chance(90))
        c.produce(partition);
      else
        c.produce_at(static_cast<int>(dice.below(3)), partition, 3000, dice.chance(50) ? 1 : -1);
    }
    c.world().run_for(std::chrono::milliseconds(dice.between(1, 400)));
    const int broker = static_cast<int>(dice.below(3));
    switch (dice.below(12)) {
      case 0:
        // What only one replica has, and hasn't synced, a power cut may take: nobody is down then, and all are in sync.
        if (!c.running(broker))
          c.start(broker);
        else if (!power || c.settled())
          c.crash(broker, power ? sim::Crash::kPowerLoss : sim::Crash::kProcessKill);
        break;
      case 1:
        for (int i = 0; i < 3; ++i)
          if (!c.running(i)) c.start(i);
        break;
      case 2: c.world().network().cut(broker, (broker + 1) % 3); break;
      case 3: c.world().network().cut(broker, (broker + 2) % 3); break;
      case 4:
      case 5: c.world().network().heal_all(); break;
      case 6: c.move_leader(static_cast<int>(dice.below(4))); break;
      default: break;
    }
  }
  c.world().network().heal_all();
  for (int i = 0; i < 3; ++i)
    if (!c.running(i)) c.start(i);
  ASSERT_TRUE(c.world().run_until([&] { return c.settled(); }, 120s)) << "it doesn't come to rest";
  c.check_logs();
}

TEST(ReplicaCluster, killed_cut_off_and_moved_they_lose_nothing_and_end_equal) {
  int truncations = 0;
  for (uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) storm(seed, false, truncations);
  EXPECT_GT(truncations, 0) << "none of the runs had logs that part";
}

TEST(ReplicaCluster, without_power_one_at_a_time_they_lose_nothing_and_end_equal) {
  int truncations = 0;
  for (uint64_t seed = 101; seed <= 120 && !HasFailure(); ++seed) storm(seed, true, truncations);
  EXPECT_GT(truncations, 0) << "none of the runs had logs that part";
}

}  // namespace
}  // namespace moldau
