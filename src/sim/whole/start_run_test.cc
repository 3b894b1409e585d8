// Beginnings of clusters by seed. MOLDAU_SEED: the first, MOLDAU_SEEDS: how many.
#include "sim/whole/start_run.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "base/testdata/environment.h"
#include "sim/whole/start_plan.h"

namespace moldau::sim {
namespace {

constexpr uint64_t kStartSeeds = 250;

// What these seeds must reach.
constexpr const char* kMustBeMetAtStarts[] = {
    "mixture: nothing formatted",
    "mixture: one cluster",
    "mixture: one cluster, dynamic",
    "mixture: two clusters",
    "mixture: levels",
    "a cluster began",
    "an id was found in the log",
    "the cluster took the id of those that were formatted",
    "a fresh voter waited for the others",
    "a node of another cluster was refused",
    "a voter said whom it misses",
    "the log doesn't have the id",
    "a node gave up",
    "disks were wiped",
    "all run in the end",
    "some run in the end, the others say why",
    "fault: a node is isolated",
    "fault: a one-way cut",
    "fault: crash at a disk call",
    "fault: crash while starting",
    "fault: pause",
    "fault: power loss",
    "fault: process kill",
};

TEST(StartRun, S24_S35_S42_S49_in_every_mixture_there_is_one_cluster_or_a_reason) {
  std::map<std::string, int64_t, std::less<>> rare;
  const uint64_t from = test::number_in("MOLDAU_SEED", 1),
                 seeds = test::number_in("MOLDAU_SEEDS", kStartSeeds);
  for (uint64_t seed = from; seed < from + seeds; ++seed) {
    const ClusterRunResult result = run_start({.seed = seed});
    for (const Violation& v : result.violations)
      ADD_FAILURE() << v.invariant << ": " << v.text << "\n./dev sim WORLD=start SEED=" << seed << " ("
                    << result.plan << ")";
    if (HasFailure()) return;
    for (const auto& [name, count] : result.rare) rare[name] += count;
  }
  if (seeds < kStartSeeds) return;
  for (const char* name : kMustBeMetAtStarts) EXPECT_GT(rare[name], 0) << "never met: " << name;
}

TEST(StartRun, a_seed_replays_to_the_same_trace) {
  for (uint64_t seed = 1; seed <= 5; ++seed)
    EXPECT_EQ(run_start({.seed = seed}).trace_hash, run_start({.seed = seed}).trace_hash) << seed;
}

TEST(StartPlan, what_must_start) {
  const auto plan = [](std::vector<StartNode> nodes, bool dynamic = false) {
    StartPlan plan;
    plan.nodes = std::move(nodes);
    plan.dynamic = dynamic;
    return plan.must_start();
  };
  const StartNode empty{.id = 2, .controller = true};
  const StartNode x{.id = 1, .controller = true, .is_formatted = true, .cluster = kOneCluster};
  StartNode y = x, former = x, broker = x;
  y.cluster = kOtherCluster;
  former.own_level = false;
  broker.controller = false;
  EXPECT_TRUE(plan({empty, empty}));
  EXPECT_TRUE(plan({x, empty}));
  EXPECT_TRUE(plan({former, former}));
  EXPECT_TRUE(plan({former, empty})) << "the leader states the id";
  EXPECT_FALSE(plan({x, y}));
  EXPECT_FALSE(plan({empty, broker})) << "the voters make another one up";
  EXPECT_TRUE(plan({x, broker}));
  EXPECT_TRUE(plan({x, empty}, true));
}

}  // namespace
}  // namespace moldau::sim
