#include "controller/state/degraded_brokers.h"
#include "controller/state/broker_sessions.h"

#include <gtest/gtest.h>

#include <set>

namespace moldau {
namespace {

using namespace std::chrono_literals;

struct DegradedBrokersTest : testing::Test {
  // Each broker in `beats` sends its heartbeat once a second.
  void run_for(Duration time) {
    for (const Instant end = now + time; now < end; now += 1s)
      for (auto& [id, beat] : beats) {
        beat.broker_id = id;
        beat.watched_ms += idle.contains(id) ? 0 : 1000;
        beat.stalls += lost_ms[id] > 0 ? 1 : 0;
        beat.slow_sync_ms += lost_ms[id];
        brokers.add(beat, now, id == leads_alone);
      }
  }
  bool is_degraded(int32_t id) const { return brokers.find(BrokerId(id)) != nullptr; }

  DegradedBrokers brokers{20s};
  std::map<int32_t, protocol::BrokerHeartbeatRequest> beats{{1, {}}, {2, {}}, {3, {}}};
  int32_t leads_alone = -1;
  std::map<int32_t, int64_t> lost_ms;  // in each second
  std::set<int32_t> idle;
  Instant now;
};

TEST_F(DegradedBrokersTest, AVerdictIsHeldButEndsWithARestart) {
  beats[1].stalled_ms = beats[2].stalled_ms = 5000;
  run_for(1s);
  beats[1].stalled_ms = beats[2].stalled_ms = 0;
  ++beats[2].broker_epoch;
  run_for(19s);
  EXPECT_TRUE(is_degraded(1));
  EXPECT_FALSE(is_degraded(2));
  run_for(1s);
  EXPECT_TRUE(brokers.is_sound(BrokerId(1)));
}

TEST_F(DegradedBrokersTest, ABrokerThatKeepsStallingIsSlowUntilItsHoldEnds) {
  lost_ms = {{1, 600}, {2, 100}};
  run_for(7s);
  ASSERT_TRUE(brokers.is_slow(BrokerId(1)));
  EXPECT_EQ(
      brokers.find(BrokerId(1))->cause,
      "it is slow: it waited for slow syncs for 3.6 s of the last 6 s; a typical other broker lost 0.5 s");
  EXPECT_FALSE(is_degraded(2));
  lost_ms.clear();
  run_for(25s);
  EXPECT_TRUE(is_degraded(1));
  run_for(6s);
  EXPECT_FALSE(is_degraded(1));
}

TEST_F(DegradedBrokersTest, SlownessNeedsFarBetterBrokersThatAppend) {
  lost_ms = {{1, 600}, {2, 150}};
  run_for(60s);
  EXPECT_FALSE(is_degraded(1) || is_degraded(2));
  lost_ms.erase(2);
  idle = {2, 3};
  run_for(60s);
  EXPECT_FALSE(is_degraded(1));
}

TEST_F(DegradedBrokersTest, OnlyOneBrokerIsSlowAtATime) {
  for (const int32_t id : {4, 5, 6}) beats[id] = {};
  lost_ms = {{1, 600}, {2, 600}};
  run_for(60s);
  EXPECT_NE(is_degraded(1), is_degraded(2));
}

TEST_F(DegradedBrokersTest, AnOverloadDoesNotPassFromBrokerToBroker) {
  lost_ms = {{1, 600}};
  run_for(8s);
  ASSERT_TRUE(is_degraded(1));
  lost_ms = {{2, 900}};
  run_for(8s);
  for (int second = 0; second < 15; ++second) {
    EXPECT_FALSE(is_degraded(1) || is_degraded(2)) << second;
    run_for(1s);
  }
}

TEST_F(DegradedBrokersTest, ABriefHangIsNeitherDegradedNorSound) {
  beats[1].stalled_ms = 1000;
  run_for(60s);
  EXPECT_FALSE(is_degraded(1) || brokers.is_sound(BrokerId(1)));
}

TEST_F(DegradedBrokersTest, BriefOrPastStallsDoNotCountBesideAHungDisk) {
  const auto replaces_first = [&](int32_t id) { return brokers.can_replace(BrokerId(id), BrokerId(1)); };
  beats[1].stalled_ms = beats[3].stalled_ms = 14'000;
  beats[2].stalled_ms = 1000;
  run_for(2s);
  EXPECT_FALSE(replaces_first(2));
  beats[1].stalled_ms = 15'000;
  beats[3].stalled_ms = 0;
  run_for(14s);
  EXPECT_TRUE(replaces_first(2));
  EXPECT_FALSE(replaces_first(1) || replaces_first(3));
  run_for(1s);
  EXPECT_TRUE(is_degraded(3) && replaces_first(3));
}

TEST_F(DegradedBrokersTest, ABrokerThatWasNotHeardIsNotSound) {
  run_for(1s);
  beats.erase(1);
  beats[2].stalled_ms = 5000;
  run_for(1s);
  EXPECT_FALSE(brokers.is_sound(BrokerId(4)) || brokers.can_replace(BrokerId(1), BrokerId(2)));
  run_for(5s);
  EXPECT_FALSE(brokers.is_sound(BrokerId(1)));
}

TEST_F(DegradedBrokersTest, ItTakesTwoWitnessesWithoutOtherTrouble) {
  beats[2].silent_leaders = {{1, 9000}};
  beats[3].silent_leaders = {{1, 9000}, {2, 1000}};
  run_for(60s);
  EXPECT_FALSE(is_degraded(1) || brokers.is_sound(BrokerId(2)));
  beats[3].silent_leaders.pop_back();
  run_for(2s);
  EXPECT_TRUE(is_degraded(1) && brokers.is_sound(BrokerId(2)));
}

TEST_F(DegradedBrokersTest, APauseThatIsOverDegradesNobody) {
  run_for(10s);
  beats.erase(1);
  beats[2].silent_leaders = beats[3].silent_leaders = {{1, 6000}};
  run_for(6s);
  beats[1] = {};
  run_for(3s);
  EXPECT_FALSE(is_degraded(1));
}

TEST_F(DegradedBrokersTest, OneEndOfABrokenLinkGivesWay) {
  beats[1].silent_leaders = {{2, 9000}};
  beats[2].silent_leaders = {{1, 9000}};
  run_for(60s);
  EXPECT_FALSE(is_degraded(1) || is_degraded(2)) << "neither is known to be reachable";
  beats[3].reached_leaders = {1, 2};
  run_for(60s);
  EXPECT_NE(is_degraded(1), is_degraded(2));
}

TEST_F(DegradedBrokersTest, AnOnlyFollowerCountsIfItIsReached) {
  beats[2].silent_leaders = {{1, 9000}};
  beats[1].reached_leaders = {2};
  run_for(10s);
  EXPECT_TRUE(is_degraded(1) && brokers.is_sound(BrokerId(2)));
  leads_alone = 1;
  run_for(60s);
  EXPECT_TRUE(is_degraded(1) && !is_degraded(2)) << "the verdict has taken its other leaderships";
}

TEST_F(DegradedBrokersTest, TheWitnessGivesWayToALeaderThatNobodyCanReplace) {
  beats[2].silent_leaders = {{1, 9000}};
  beats[1].reached_leaders = {2};
  leads_alone = 1;
  run_for(60s);
  EXPECT_TRUE(is_degraded(2) && !is_degraded(1));
}

TEST_F(DegradedBrokersTest, WitnessesDegradeOneBrokerAtATime) {
  beats[1].silent_leaders = {{3, 9000}};
  beats[2].silent_leaders = {{4, 9000}};
  beats[3].reached_leaders = {4};
  beats[4].reached_leaders = {3};
  run_for(15s);
  EXPECT_NE(is_degraded(1), is_degraded(2));
  run_for(1s);
  EXPECT_TRUE(is_degraded(1) && is_degraded(2));
}

TEST_F(DegradedBrokersTest, EachRelapseDoublesTheHold) {
  for (const Duration hold : {20s, 40s, 80s}) {
    beats[1].stalled_ms = 5000;
    run_for(1s);
    beats[1].stalled_ms = 0;
    run_for(19s);
    ASSERT_TRUE(is_degraded(1));
    EXPECT_EQ(brokers.find(BrokerId(1))->works_again, hold == 20s);
    run_for(hold - 20s);
    ASSERT_TRUE(is_degraded(1));
    EXPECT_TRUE(brokers.find(BrokerId(1))->works_again);
    run_for(1s);
    EXPECT_FALSE(is_degraded(1));
  }
}

TEST_F(DegradedBrokersTest, AStallWithinTheHoldIsARelapse) {
  for (const bool is_first : {true, false}) {
    beats[1].stalled_ms = 5000;
    run_for(2s);
    beats[1].stalled_ms = 0;
    run_for(4s);
    ASSERT_TRUE(is_degraded(1));
    EXPECT_EQ(brokers.find(BrokerId(1))->works_again, is_first);
  }
}

TEST_F(DegradedBrokersTest, TheFirstOfTwoWitnessesIsNotBlamed) {
  beats[2].silent_leaders = {{1, 5000}};
  beats[3].silent_leaders = {{1, 4000}};
  beats[4].reached_leaders = {1};
  run_for(10s);
  EXPECT_FALSE(is_degraded(2));
}

TEST_F(DegradedBrokersTest, ALateSecondWitnessClearsTheFirst) {
  beats[2].silent_leaders = {{1, 9000}};
  beats[4].reached_leaders = {1};
  run_for(7s);
  ASSERT_TRUE(is_degraded(2));
  beats[3].silent_leaders = {{1, 9000}};
  run_for(10s);
  EXPECT_TRUE(is_degraded(1));
  EXPECT_TRUE(brokers.is_sound(BrokerId(2)) && brokers.is_sound(BrokerId(3)));
}

TEST(BrokerSessions, AWitnessShortensOnlyAnInheritedSessionAndByHalfAtMost) {
  const BrokerId id(1);
  const Instant failover = Instant() + 100s;
  BrokerSessions sessions(10s);
  sessions.inherit(id, BrokerEpoch(1), failover);
  EXPECT_TRUE(sessions.backdate(id, failover - 3s));
  EXPECT_EQ(sessions.next_expiry(), failover + 7s + Duration(1));
  EXPECT_TRUE(sessions.backdate(id, failover - 30s));
  EXPECT_EQ(sessions.next_expiry(), failover + 5s + Duration(1));
  sessions.touch(id, BrokerEpoch(1), failover);
  EXPECT_FALSE(sessions.backdate(id, failover - 3s));
}

}  // namespace
}  // namespace moldau
