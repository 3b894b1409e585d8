// Whole clusters by seed. MOLDAU_SEED: the first, MOLDAU_SEEDS: how many.
#include "sim/whole/cluster_run.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <set>

#include "base/testdata/environment.h"

namespace moldau::sim {
namespace {

constexpr uint64_t kSeeds = 2'000;

// What these seeds must reach.
constexpr const char* kMustBeMet[] = {
    "a batch was sent again",
    "a controller resigned",
    "a controller stood for election",
    "a last replica in sync",
    "a log was cut",
    "a node gave up",
    "a node stopped cleanly",
    "a partition without a leader",
    "a partition's leader changed",
    "a prospective controller went back",
    "a reassignment began",
    "a reassignment ended",
    "a topic was deleted",
    "a vacancy was filled",
    "fault: works of the pool hang",
    "an ISR grew",
    "an ISR shrank",
    "an eligible leader replica",
    "records were deleted",
    "the active controller changed",
    "fault: a change of an ISR outlives its broker",
    "fault: a clogged link",
    "fault: a disk is full",
    "fault: a node is isolated",
    "fault: a one-way cut",
    "fault: a slow node",
    "fault: a sync fails",
    "fault: a write fails",
    "fault: clean stop",
    "fault: crash at a disk call",
    "fault: crash while starting",
    "fault: dropped connections",
    "fault: pause",
    "fault: power loss",
    "fault: process kill",
    "fault: swizzle-clog",
    "fault: the wall clock jumps",
    "lasting: dead",
    "lasting: doesn't hear one",
    "lasting: hears nobody",
    "lasting: is heard by nobody",
    "lasting: isn't heard by one",
    "lasting: isolated",
    "produce: NOT_ENOUGH_REPLICAS",
    "produce: NOT_LEADER_OR_FOLLOWER",
    "fetch: FENCED_LEADER_EPOCH",
};

TEST(ClusterRunTest, equal_seeds_give_equal_traces) {
  for (uint64_t seed = 1; seed <= 50; ++seed)
    ASSERT_EQ(run_cluster({.seed = seed}).trace_hash, run_cluster({.seed = seed}).trace_hash) << seed;
}

TEST(ClusterRunTest, nothing_is_lost_or_wrong_a_healthy_core_gets_on_and_every_rare_event_is_met) {
  const uint64_t first = test::number_in("MOLDAU_SEED", 1), count = test::number_in("MOLDAU_SEEDS", kSeeds);
  std::map<std::string, int64_t, std::less<>> met;
  int failed = 0;
  for (uint64_t seed = first; seed < first + count && failed < 5; ++seed) {
    const ClusterRunResult result = run_cluster({.seed = seed});
    for (const auto& [name, times] : result.rare) met[name] += times;
    if (result.violations.empty()) continue;
    ++failed;
    ADD_FAILURE() << result.violations[0].invariant << ": " << result.violations[0].text
                  << "\n  replay: ./dev sim SEED=" << seed << "   (" << result.plan << ")";
  }
  for (const auto& [name, times] : met)
    std::printf("%-44s %lld\n", name.c_str(), static_cast<long long>(times));
  if (count < kSeeds) return;
  for (const char* name : kMustBeMet) EXPECT_GT(met[name], 0) << name << ": no seed has met it";
}

}  // namespace
}  // namespace moldau::sim
