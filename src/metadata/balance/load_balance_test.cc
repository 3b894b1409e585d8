#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <random>
#include <set>

#include "metadata/balance/planner.h"

namespace moldau {
namespace {

struct LoadedCluster {
  explicit LoadedCluster(int32_t count, int32_t racks = 1) {
    for (int32_t id = 0; id < count; ++id) brokers[id] = {std::to_string(id % racks)};
  }

  void add(const std::vector<int32_t>& replicas, PartitionLoad load) {
    partitions.push_back({0, replicas, load});
  }

  // Log-normal loads. Low broker ids get more replicas.
  void add_skewed(int count, uint32_t seed) {
    std::mt19937 random(seed);
    std::lognormal_distribution<> weight(10, 1.2);
    for (int i = 0; i < count; ++i) {
      std::vector<int32_t> replicas;
      while (replicas.size() < 3) {
        const auto id = static_cast<int32_t>(std::min(random() % brokers.size(), random() % brokers.size()));
        if (std::ranges::count(replicas, id) == 0) replicas.push_back(id);
      }
      add(replicas, {std::floor(weight(random)), weight(random), weight(random)});
    }
  }

  size_t racks_of(const std::vector<int32_t>& replicas) const {
    std::set<std::string> racks;
    for (const int32_t id : replicas) racks.insert(brokers.contains(id) ? brokers.at(id).rack : "0");
    return racks.size();
  }

  // Checks the limits, performs the plan, and returns the copied bytes.
  double balance(PlacementGoal goal) {
    goal.negligible_bytes = 0;
    EXPECT_TRUE(plan_placement(partitions, brokers, goal));
    std::map<int32_t, double> received;
    changed = 0;
    for (PlacedPartition& p : partitions) {
      EXPECT_EQ(std::set(p.replicas.begin(), p.replicas.end()).size(), p.holders.size());
      EXPECT_GE(racks_of(p.replicas), racks_of(p.holders));
      for (const int32_t id : p.replicas)
        if (std::ranges::count(p.holders, id) == 0) received[id] += p.load.bytes;
      changed += p.holders != p.replicas;
      p.holders = p.replicas;
    }
    double copied = 0;
    for (const auto& [id, bytes] : received) {
      EXPECT_LE(bytes, brokers.at(id).room);
      copied += bytes;
    }
    return copied;
  }

  // What any plan must move to bring all brokers within the tolerance, as far as the heaviest replica allows.
  double excess(bool of_traffic) const {
    std::vector<double> loads(brokers.size());
    for (const PlacedPartition& p : partitions)
      for (size_t i = 0; i < p.holders.size(); ++i)
        loads.at(p.holders[i]) += of_traffic ? p.load.traffic_at(i, p.holders.size()) : p.load.bytes;
    double mean = 0, over = 0, under = 0;
    for (const double load : loads) mean += load / static_cast<double>(loads.size());
    double heaviest = 0;
    for (const PlacedPartition& p : partitions)
      heaviest = std::max(heaviest, of_traffic ? p.load.traffic_at(0, p.holders.size()) : p.load.bytes);
    for (const double load : loads) {
      over += std::max(load - std::max(1.1 * mean, 1.02 * heaviest), 0.0);
      under += std::max(0.9 * mean - load, 0.0);
    }
    return std::max(over, under);
  }

  PlacementBrokers brokers;
  std::vector<PlacedPartition> partitions;
  int changed = 0;
};

TEST(LoadBalance, EvensOutSkewedLoadsWithFewBytesAndThenRests) {
  for (uint32_t seed = 0; seed < 90; ++seed) {
    SCOPED_TRACE(seed);
    const PlacementGoal goal{.size = seed % 3 != 0, .traffic = seed % 3 != 1};
    LoadedCluster c(static_cast<int32_t>(6 + 3 * (seed % 5)), seed % 2 == 0 ? 1 : 3);
    c.add_skewed(600, seed);
    const double least = c.excess(false), copied = c.balance(goal);
    EXPECT_LE(copied, 1.5 * least);
    EXPECT_EQ(goal.size ? c.excess(false) : 0, 0);
    EXPECT_EQ(goal.traffic ? c.excess(true) : 0, 0);
    c.balance(goal);
    EXPECT_EQ(c.changed, 0);
  }
}

TEST(LoadBalance, RestsAlsoWhereTheToleranceIsOutOfReach) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    LoadedCluster c(7, 3);
    c.add_skewed(static_cast<int>(1 + seed % 20), seed);
    for (int run = 0; run < 2; ++run) c.balance({.size = true, .traffic = seed % 2 == 0});
    EXPECT_EQ(c.changed, 0) << seed;
  }
}

TEST(LoadBalance, CopiesNothingWhereLeadersSuffice) {
  LoadedCluster c(4);
  for (int i = 0; i < 24; ++i) c.add({0, 1 + i % 3}, {.bytes = 100, .consumed = 1e6});
  EXPECT_EQ(c.balance({.traffic = true}), 0);
  EXPECT_EQ(c.excess(true), 0);
}

TEST(LoadBalance, ATrickleMovesNothing) {
  for (uint32_t seed = 0; seed < 20; ++seed) {
    LoadedCluster c(6);
    c.add_skewed(48, seed);
    for (PlacedPartition& p : c.partitions)
      p.load = {p.load.bytes / 100, p.load.produced / 100, p.load.consumed / 100};
    ASSERT_TRUE(plan_placement(c.partitions, c.brokers, {.size = true, .traffic = true}));
    for (const PlacedPartition& p : c.partitions) EXPECT_EQ(p.replicas, p.holders) << seed;
  }
}

TEST(LoadBalance, TakesLeadersFromTheTopicThatIsUneven) {
  LoadedCluster c(2);
  for (int i = 0; i < 8; ++i) c.add({i % 2, 1 - (i % 2)}, {.consumed = 1e6});
  for (int i = 0; i < 8; ++i) c.partitions.push_back({1, {0, 1}, {.consumed = 1e6}});
  c.balance({.traffic = true});
  EXPECT_EQ(c.changed, 4);
  for (int i = 0; i < 8; ++i) EXPECT_EQ(c.partitions[i].replicas[0], i % 2);
}

TEST(LoadBalance, SwapsWhereNoSingleMoveHelps) {
  LoadedCluster c(2);
  for (const int32_t id : {0, 0, 1, 1}) c.add({id}, {id == 0 ? 10.0 : 7.0});
  EXPECT_EQ(c.balance({.size = true}), 17);
  EXPECT_EQ(c.excess(false), 0);
}

TEST(LoadBalance, LeavesNegligiblePartitionsBesideALargeOne) {
  LoadedCluster c(2);
  c.add({0}, {1e9});
  for (int i = 0; i < 50; ++i) c.add({0}, {100});
  EXPECT_EQ(c.balance({.size = true}), 0);
}

TEST(LoadBalance, KeepsToRoomAndPins) {
  LoadedCluster c(2);
  for (int i = 0; i < 10; ++i) c.add({0}, {10});
  c.partitions[0].pinned = true;
  c.brokers[1].room = 25;
  EXPECT_EQ(c.balance({.size = true}), 20);
  EXPECT_EQ(c.partitions[0].replicas, std::vector{0});
}

TEST(LoadBalance, PlacesAReplicaThatMustMoveWhereItFits) {
  LoadedCluster c(2);
  c.add({9}, {10});
  c.brokers[9].role = BrokerRole::kLeaves;
  c.brokers[0].room = c.brokers[1].room = 9;
  EXPECT_EQ(plan_placement(c.partitions, c.brokers, {.size = true}).error().cause,
            PlacementFailure::Cause::kNoRoom);
  c.brokers[1].room = 10;
  c.balance({.size = true});
  EXPECT_EQ(c.partitions[0].replicas, std::vector{1});
}

TEST(SlowLoadBalance, PlansAHundredThousandPartitions) {
  for (const int32_t brokers : {30, 300}) {
    LoadedCluster c(brokers, 3);
    c.add_skewed(100'000, 1);
    const double least = c.excess(false);
    EXPECT_LE(c.balance({.size = true, .traffic = true}), 1.5 * least);
    EXPECT_EQ(c.excess(false) + c.excess(true), 0);
  }
}

}  // namespace
}  // namespace moldau
