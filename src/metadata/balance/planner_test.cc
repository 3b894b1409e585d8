// The properties of planner.h, on seeded random clusters.
#include "metadata/balance/planner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <numeric>
#include <random>
#include <set>

namespace moldau {
namespace {

using Replicas = std::vector<int32_t>;
using Counts = std::map<int32_t, int64_t>;  // by broker

constexpr size_t kAllTopics = SIZE_MAX, kLeaders = 1, kReplicas = SIZE_MAX;

int64_t spread(const Counts& counts) {
  const auto [least, most] = std::ranges::minmax_element(counts, {}, &Counts::value_type::second);
  return most->second - least->second;
}

struct PlannedCluster {
  // Broker i is in rack i % racks.
  PlannedCluster(int32_t count, int32_t racks) {
    for (int32_t id = 0; id < count; ++id) brokers[id] = {std::to_string(id % racks)};
  }

  // Half of the clusters have racks of one size. Each topic has its own factor, and was created on some of the brokers.
  static PlannedCluster random(uint32_t seed) {
    std::mt19937 random(seed);
    const auto draw = [&](size_t least, size_t most) { return least + (random() % (most - least + 1)); };
    const size_t racks = draw(1, 4), count = racks * draw(racks == 1 ? 2 : 1, 12 / racks);
    PlannedCluster c(static_cast<int32_t>(count), static_cast<int32_t>(racks));
    for (size_t id = racks; seed % 2 == 1 && id < count; ++id)
      c.brokers[static_cast<int32_t>(id)].rack = std::to_string(random() % racks);
    Replicas ids(count);
    std::iota(ids.begin(), ids.end(), 0);
    for (size_t topics = draw(1, 12); topics > 0; --topics) {
      std::ranges::shuffle(ids, random);
      const size_t factor = draw(1, std::min<size_t>(count, 4)), used = draw(factor, count);
      c.add_topic(draw(1, random() % 2 == 0 ? 3 : 40), factor, std::span(ids).first(used), random);
    }
    return c;
  }

  // Uses as many racks as these brokers have, and gives partitions up to 1 GB.
  void add_topic(size_t count, size_t factor, std::span<int32_t> ids, std::mt19937& random) {
    for (size_t i = 0; i < count; ++i) {
      Replicas replicas;
      for (size_t attempt = 0; replicas.size() < factor; ++attempt) {
        const int32_t id = ids[random() % ids.size()];
        const auto shares_rack = [&](int32_t other) { return brokers[other].rack == brokers[id].rack; };
        if (attempt < 100 ? std::ranges::none_of(replicas, shares_rack)
                          : std::ranges::count(replicas, id) == 0)
          replicas.push_back(id);
      }
      partitions.push_back({topics, replicas, {static_cast<double>(random() % 1'000'000'000)}});
    }
    ++topics;
  }
  void add_topic(const std::vector<Replicas>& all) {
    for (const Replicas& replicas : all) partitions.push_back({topics, replicas});
    ++topics;
  }

  size_t racks_of(const Replicas& replicas) const {
    std::set<std::string> racks;
    for (const int32_t id : replicas) racks.insert(brokers.contains(id) ? brokers.at(id).rack : "");
    return racks.size();
  }
  size_t rack_count() const {
    Replicas all;
    for (const auto& [id, broker] : brokers)
      if (broker.role == BrokerRole::kReceives) all.push_back(id);
    return racks_of(all);
  }
  bool spans_racks() const {
    return std::ranges::all_of(partitions, [racks = rack_count(), this](const PlacedPartition& p) {
      return racks_of(p.holders) == std::min(p.holders.size(), racks);
    });
  }

  // Of the first `places` replicas, on the brokers that stay.
  Counts counts(size_t topic, size_t places) const {
    Counts found;
    for (const auto& [id, broker] : brokers)
      if (broker.role != BrokerRole::kLeaves) found[id] = 0;
    for (const PlacedPartition& p : partitions)
      for (size_t i = 0; (topic == kAllTopics || topic == p.topic) && i < std::min(places, p.holders.size());
           ++i)
        if (found.contains(p.holders[i])) ++found[p.holders[i]];
    return found;
  }
  // Of the replicas and of the leaders: first in all topics, then in each.
  std::vector<int64_t> spreads() const {
    std::vector<int64_t> all{spread(counts(kAllTopics, kReplicas)), spread(counts(kAllTopics, kLeaders))};
    for (size_t topic = 0; topic < topics; ++topic)
      for (const size_t places : {kReplicas, kLeaders}) all.push_back(spread(counts(topic, places)));
    return all;
  }
  // The brokers that take over if this one stops.
  Counts successors(int32_t stopped) const {
    Counts found;
    for (const PlacedPartition& p : partitions)
      if (p.holders.size() > 1 && p.holders[0] == stopped) ++found[p.holders[1]];
    return found;
  }

  // Plans, checks what every plan must keep, and performs it.
  void perform(const PlacementGoal& goal) {
    ASSERT_TRUE(plan_placement(partitions, brokers, goal));
    changed = copies = 0;
    copied_bytes = 0;
    for (PlacedPartition& p : partitions) {
      ASSERT_EQ(std::set(p.replicas.begin(), p.replicas.end()).size(),
                p.factor > 0 ? p.factor : p.holders.size());
      for (const int32_t id : p.replicas) {
        if (std::ranges::count(p.holders, id) > 0) continue;
        ++copies;
        copied_bytes += p.load.bytes;
      }
      changed += p.holders != p.replicas;
      p.holders = p.replicas;
    }
  }
  std::vector<Replicas> holders() const {
    std::vector<Replicas> all;
    all.reserve(partitions.size());
    for (const PlacedPartition& p : partitions) all.push_back(p.holders);
    return all;
  }

  PlacementBrokers brokers;
  std::vector<PlacedPartition> partitions;
  size_t topics = 0;
  int64_t changed = 0, copies = 0;  // by the last plan
  double copied_bytes = 0;
};

constexpr PlacementGoal kBalance{.counts = true};
constexpr uint32_t kSeeds = 500;

// No plan evens these counts out with fewer copies.
int64_t fewest_copies(const Counts& counts) {
  std::vector<int64_t> sorted;
  for (const auto& [id, count] : counts) sorted.push_back(count);
  std::ranges::sort(sorted, std::greater());
  const int64_t total = std::reduce(sorted.begin(), sorted.end()), n = std::ssize(sorted);
  int64_t surplus = 0;
  for (int64_t i = 0; i < n; ++i)
    surplus += std::max<int64_t>(0, sorted[i] - (total / n) - (i < total % n ? 1 : 0));
  return surplus;
}

TEST(PlacementPlanner, RacksOfOneSizeEndWithEveryTopicAndTheTotalsEven) {
  for (uint32_t seed = 0; seed < kSeeds; seed += 2) {
    PlannedCluster c = PlannedCluster::random(seed);
    c.perform(kBalance);
    EXPECT_TRUE(c.spans_racks()) << seed;
    EXPECT_LE(std::ranges::max(c.spreads()), 1) << seed << testing::PrintToString(c.spreads());
  }
}

void expect_even_racks(const PlannedCluster& c, size_t topic) {
  std::map<std::string, Counts> racks;
  for (const auto& [id, count] : c.counts(topic, kReplicas)) racks[c.brokers.at(id).rack][id] = count;
  for (const auto& [rack, counts] : racks) EXPECT_LE(spread(counts), 1);
}

TEST(PlacementPlanner, UnequalRacksEndEvenWithinAndNothingGetsLessEven) {
  for (uint32_t seed = 1; seed < kSeeds; seed += 2) {
    SCOPED_TRACE(seed);
    PlannedCluster c = PlannedCluster::random(seed);
    const bool must_add_racks = !c.spans_racks();
    const std::vector<int64_t> before = c.spreads();
    c.perform(kBalance);
    EXPECT_TRUE(c.spans_racks());
    for (size_t topic = 0; topic < c.topics; ++topic) expect_even_racks(c, topic);
    expect_even_racks(c, kAllTopics);
    const std::vector<int64_t> after = c.spreads();
    for (size_t i = 0; i < after.size() && !must_add_racks; ++i)
      EXPECT_LE(after[i], std::max<int64_t>(before[i], 1)) << i;
  }
}

// Broker 0 is alone in its rack, and must hold all of the first topic.
TEST(PlacementPlanner, ATopicIsNotEvenedOutOntoABrokerThatRacksOverload) {
  PlannedCluster c(4, 1);
  c.brokers[0].rack = "small";
  c.add_topic({{0, 1}, {0, 2}, {0, 3}, {1, 0}, {2, 0}, {3, 0}});
  c.add_topic({{1}, {1}, {2}, {2}, {3}, {3}});
  c.perform(kBalance);
  EXPECT_EQ(c.copies, 0);
}

TEST(PlacementPlanner, ASecondRunChangesNothing) {
  for (uint32_t seed = 0; seed < kSeeds; ++seed) {
    PlannedCluster c = PlannedCluster::random(seed);
    c.perform(kBalance);
    for (PlacedPartition& p : c.partitions) p.load.bytes = 1e9 - p.load.bytes;
    c.perform(kBalance);
    EXPECT_EQ(c.changed, 0) << seed;
  }
}

TEST(PlacementPlanner, CopiesFewReplicasAndTheSmallOnes) {
  int64_t copies = 0, fewest = 0;
  double bytes = 0;
  for (uint32_t seed = 0; seed < kSeeds; ++seed) {
    PlannedCluster c = PlannedCluster::random(seed);
    if (c.rack_count() > 1) continue;
    int64_t for_topics = 0;
    for (size_t topic = 0; topic < c.topics; ++topic) for_topics += fewest_copies(c.counts(topic, kReplicas));
    const int64_t for_totals = fewest_copies(c.counts(kAllTopics, kReplicas));
    c.perform(kBalance);
    EXPECT_LE(c.copies, for_topics + for_totals + 4) << seed;
    fewest += std::max(for_topics, for_totals);
    copies += c.copies;
    bytes += c.copied_bytes;
  }
  EXPECT_LE(copies, fewest * 105 / 100);
  EXPECT_LE(bytes / static_cast<double>(copies), 0.4e9) << "the mean partition has 0.5 GB";
}

// A successor takes two more than another only if the other has no replica of the partitions that it takes.
TEST(PlacementPlanner, TheLeadershipsOfAStoppedBrokerSpreadAsFarAsTheReplicasAllow) {
  for (uint32_t seed = 0; seed < kSeeds; ++seed) {
    PlannedCluster c = PlannedCluster::random(seed);
    c.perform(kBalance);
    for (const Replicas& replicas : c.holders()) {
      Counts successors = c.successors(replicas[0]);
      for (size_t i = 2; i < replicas.size(); ++i)
        EXPECT_LE(successors[replicas[1]], successors[replicas[i]] + 1) << seed;
    }
  }
}

void expect_wide_failover(const PlannedCluster& c, size_t others) {
  for (const auto& [id, led] : c.counts(kAllTopics, kLeaders)) {
    const Counts successors = c.successors(id);
    EXPECT_EQ(successors.size(), others) << id;
    for (const auto& [successor, taken] : successors)
      EXPECT_LE(taken, 2 * led / static_cast<int64_t>(others)) << id;
  }
}

TEST(PlacementPlanner, AGrownClusterAndARaisedFactorFailOverToAllOtherBrokers) {
  PlannedCluster grown(5, 1), raised(6, 1);
  std::vector<Replicas> striped, single;
  for (int32_t i = 0; i < 120; ++i) {
    striped.push_back({i % 3, (i + 1) % 3, (i + 2) % 3});
    single.push_back({i % 6});
  }
  grown.add_topic(striped);
  grown.perform(kBalance);
  expect_wide_failover(grown, 4);
  raised.add_topic(single);
  for (PlacedPartition& p : raised.partitions) p.factor = 2;
  raised.perform({});
  expect_wide_failover(raised, 5);
}

// A broker that already has a partition cannot take its new replica, so the counts need not end within one. But no other
// choice of a new or a dropped replica would make the topic more even.
void expect_no_better_choice(const PlannedCluster& c, const std::vector<Replicas>& before) {
  for (size_t i = 0; i < before.size(); ++i) {
    const Replicas& after = c.partitions[i].holders;
    const Counts counts = c.counts(c.partitions[i].topic, kReplicas);
    for (const int32_t chosen : after) {
      for (const auto& [other, count] : counts) {
        Replicas instead = after;
        std::ranges::replace(instead, chosen, other);
        const bool is_free =
            std::ranges::count(before[i], chosen) == 0 || std::ranges::count(before[i], other) > 0;
        if (is_free && std::ranges::count(after, other) == 0 && c.racks_of(instead) >= c.racks_of(after))
          EXPECT_LE(counts.at(chosen), count + 1);
      }
    }
  }
}

TEST(PlacementPlanner, ADrainCopiesOnlyTheBrokersReplicasAndPlacesThemEvenly) {
  for (uint32_t seed = 0; seed < kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    PlannedCluster c = PlannedCluster::random(seed);
    if (c.brokers.size() < 5) continue;
    c.perform(kBalance);
    const int64_t held = c.counts(kAllTopics, kReplicas).at(0);
    const std::vector<Replicas> before = c.holders();
    c.brokers[0].role = BrokerRole::kLeaves;
    c.perform({});
    EXPECT_EQ(c.copies, held);
    EXPECT_EQ(c.changed, held);
    EXPECT_TRUE(c.spans_racks());
    expect_no_better_choice(c, before);
    for (size_t topic = 0; topic < c.topics && c.rack_count() == 1; ++topic)
      EXPECT_LE(spread(c.counts(topic, kLeaders)), 2);
    c.perform({});
    EXPECT_EQ(c.changed, 0);
  }
}

TEST(PlacementPlanner, AChangedFactorCopiesOnlyWhatItAddsAndKeepsTheTopicEven) {
  for (uint32_t seed = 0; seed < kSeeds; seed += 2) {
    SCOPED_TRACE(seed);
    PlannedCluster c = PlannedCluster::random(seed);
    c.perform(kBalance);
    const size_t factor = 1 + (seed / 2 % std::min<size_t>(c.brokers.size(), 4));
    const std::vector<Replicas> before = c.holders();
    int64_t added = 0;
    for (PlacedPartition& p : c.partitions) {
      p.pinned = p.topic > 0;
      if (p.pinned) continue;
      p.factor = factor;
      added += std::max<int64_t>(static_cast<int64_t>(factor) - std::ssize(p.holders), 0);
    }
    c.perform({});
    EXPECT_EQ(c.copies, added);
    EXPECT_TRUE(c.spans_racks());
    expect_no_better_choice(c, before);
    EXPECT_LE(spread(c.counts(0, kLeaders)), 1);
  }
}

// As healing plans.
TEST(PlacementPlanner, WithoutReorderingANewBrokerGetsItsShareOfEachTopicsReplicasAndLeaders) {
  PlannedCluster c(4, 1);
  std::vector<Replicas> striped(12);
  for (int32_t i = 0; i < 12; ++i) striped[i] = {i % 3, (i + 1) % 3};
  for (int32_t id = 0; id < 3; ++id) {
    c.add_topic(striped);
    c.brokers[id].role = BrokerRole::kGives;
  }
  c.perform({.counts = true, .reorders = false});
  EXPECT_EQ(c.copies, 18);
  EXPECT_EQ(std::ranges::max(c.spreads()), 0);
}

TEST(PlacementPlanner, ATopicWhoseLeadersAreEvenIsLeftAlone) {
  PlannedCluster c(3, 1);
  const std::vector<Replicas> even{{0, 1, 2}, {1, 2, 0}, {2, 0, 1}};
  c.add_topic(even);
  c.add_topic({{0, 1, 2}, {1, 0, 2}, {0, 1, 2}, {1, 0, 2}, {0, 1, 2}, {1, 0, 2}});
  c.perform(kBalance);
  EXPECT_EQ(c.copies, 0);
  EXPECT_EQ(std::ranges::max(c.spreads()), 0);
}

TEST(PlacementPlanner, PartitionsWithAPlaceholderOrAnUnusableBrokerStay) {
  PlannedCluster c(2, 1);
  c.add_topic({{0, -1}, {0, 9}, {0}});
  c.perform(kBalance);
  EXPECT_EQ(c.holders(), (std::vector<Replicas>{{0, -1}, {0, 9}, {1}}));
  c.brokers.clear();
  c.perform(kBalance);
  EXPECT_EQ(c.changed, 0);
}

struct LargeShape {
  int32_t brokers, racks;
  size_t topics;
};

// A quarter of the brokers is new. With 31 and 301 brokers, the racks differ in size.
TEST(SlowPlacementPlanner, PlansAHundredThousandPartitions) {
  for (const LargeShape shape : {LargeShape{4, 1, 1},
                                 {31, 3, 1},
                                 {31, 3, 1000},
                                 {31, 3, 100'000},
                                 {301, 3, 1},
                                 {301, 3, 1000},
                                 {300, 1, 100'000},
                                 {301, 3, 100'000}}) {
    PlannedCluster c(shape.brokers, shape.racks);
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): runs must repeat
    Replicas old(shape.brokers * 3 / 4);
    std::iota(old.begin(), old.end(), 0);
    for (size_t topic = 0; topic < shape.topics; ++topic)
      c.add_topic(100'000 / shape.topics, topic % 10 == 9 ? 2 : 3, old, random);
    const auto timed = [&](const char* what, const PlacementGoal& goal) {
      const std::clock_t start = std::clock();
      c.perform(goal);
      const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
      std::printf("%d brokers, %zu topics, %s: %.2f s\n", shape.brokers, shape.topics, what, seconds);
    };
    timed("balance", kBalance);
    expect_even_racks(c, kAllTopics);
    timed("again", kBalance);
    EXPECT_EQ(c.changed, 0);
    c.brokers[0].role = BrokerRole::kLeaves;
    timed("drain", {});
  }
}

}  // namespace
}  // namespace moldau
