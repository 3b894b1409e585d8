// Whole clusters by seed. MOLDAU_SEED: the first, MOLDAU_SEEDS: how many.
// Suites whose name starts with "Slow" run only with `./dev test --all`.
#include "sim/whole/cluster_run.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "base/testdata/environment.h"
#include "sim/seed_jobs.h"

namespace moldau::sim {
namespace {

constexpr uint64_t kSeeds = 2'000;
constexpr uint64_t kQuickSeeds = 400;

// What these seeds must reach.
constexpr const char* kMustBeMet[] = {
    "a batch was sent again",
    "a controller resigned",
    "a controller stood for election",
    "a hand-over ended",
    "a member lacks a committed record",
    "a member stopped uncleanly",
    "a reassignment began with slack",
    "an election from log ends",
    "an election with slack above 1",
    "an unclean election from log ends",
    "quorum.required.acks was set",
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
    "a transaction was aborted",
    "a transaction was committed",
    "a vacancy was filled",
    "fault: works of the pool hang",
    "an ISR grew",
    "an ISR shrank",
    "an eligible leader replica",
    "group: a member left",
    "group: a member revoked partitions",
    "group: a regular expression matched",
    "group: a static member left",
    "group: a transaction was committed",
    "group: a zombie sent a commit",
    "group: an offset was fetched",
    "group: converted to a classic group",
    "group: converted to a consumer group",
    "group commit: STALE_MEMBER_EPOCH",
    "group commit: UNKNOWN_MEMBER_ID",
    "group heartbeat: UNKNOWN_MEMBER_ID",
    "group heartbeat: UNRELEASED_INSTANCE_ID",
    "records were deleted",
    "the active controller changed",
    "fault: a change of an ISR outlives its broker",
    "fault: a clogged link",
    "fault: a data disk stalls",
    "a stalled lane was reported",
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
    "produce: throttled",
    "fetch: FENCED_LEADER_EPOCH",
    "fetch: throttled",
    "checked fetch: a long wait",
    "checked fetch: a partition was left over",
    "checked fetch: full",
    "checked fetch: incremental",
    "checked fetch: throttled",
    "checked fetch: FENCED_LEADER_EPOCH",
    "checked fetch: NOT_LEADER_OR_FOLLOWER",
    "checked fetch: OFFSET_OUT_OF_RANGE",
    "checked fetch: UNKNOWN_TOPIC_OR_PARTITION",
};

TEST(ClusterRunTest, equal_seeds_give_equal_traces) {
  const uint64_t seeds = std::min<uint64_t>(50, test::number_in("MOLDAU_SEEDS", 50));
  for (uint64_t seed = 1; seed <= seeds; ++seed)
    ASSERT_EQ(run_cluster({.seed = seed}).trace_hash, run_cluster({.seed = seed}).trace_hash) << seed;
}

// Runs the seeds on all cores and expects no violation.
SeedReport expect_clean_seeds(uint64_t default_first, uint64_t default_count) {
  const uint64_t count = test::number_in("MOLDAU_SEEDS", default_count);
  const int cores = static_cast<int>(std::thread::hardware_concurrency());
  SeedReport all = run_seeds(test::number_in("MOLDAU_SEED", default_first), count, cores, [](uint64_t seed) {
    ClusterRunResult result = run_cluster({.seed = seed});
    SeedReport report{.counters = std::move(result.rare)};
    if (result.violations.empty()) return report;
    const Violation& first = result.violations.front();
    std::printf("%s: %s\n  replay: ./dev sim SEED=%llu   (%s)\n", first.invariant.c_str(), first.text.c_str(),
                static_cast<unsigned long long>(seed), result.plan.c_str());
    report.fail(first.invariant);
    return report;
  });
  EXPECT_EQ(all.seeds, count);
  EXPECT_EQ(all.failed, 0U) << testing::PrintToString(all.failures)
                            << "; ./dev sim names the seeds that abort";
  return all;
}

TEST(ClusterRunTest, NoInvariantIsViolated) {
  expect_clean_seeds(kSeeds + 1, kQuickSeeds);
}

TEST(SlowClusterRunTest, nothing_is_lost_or_wrong_a_healthy_core_gets_on_and_every_rare_event_is_met) {
  SeedReport all = expect_clean_seeds(1, kSeeds);
  for (const auto& [name, times] : all.counters)
    std::printf("%-44s %lld\n", name.c_str(), static_cast<long long>(times));
  if (all.seeds < kSeeds) return;
  for (const char* name : kMustBeMet) EXPECT_GT(all.counters[name], 0) << name << ": no seed has met it";
}

}  // namespace
}  // namespace moldau::sim
