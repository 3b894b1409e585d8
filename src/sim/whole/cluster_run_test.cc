// Whole clusters by seed. MOLDAU_SEED: the first, MOLDAU_SEEDS: how many.
// Suites whose name starts with "Slow" run only with `./dev test --all`.
#include "sim/whole/cluster_run.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "base/testdata/environment.h"
#include "sim/invariants/coverage.h"
#include "sim/seed_jobs.h"

namespace moldau::sim {
namespace {

constexpr uint64_t kSeeds = kSeedsOfLongRun;
constexpr uint64_t kQuickSeeds = 12;

void expect_equal_traces(uint64_t first, uint64_t count) {
  count = std::min<uint64_t>(count, test::number_in("MOLDAU_SEEDS", count));
  for (uint64_t seed = first; seed < first + count; ++seed)
    ASSERT_EQ(run_cluster({.seed = seed}).trace_hash, run_cluster({.seed = seed}).trace_hash) << seed;
}

TEST(ClusterRunTest, equal_seeds_give_equal_traces) {
  expect_equal_traces(1, 4);
}

TEST(SlowClusterRunTest, EqualSeedsGiveEqualTraces) {
  expect_equal_traces(5, 46);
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

TEST(SlowClusterRunTest, NoInvariantIsViolated) {
  expect_clean_seeds(kSeeds + kQuickSeeds + 1, 108);
}

TEST(SlowClusterRunTest, nothing_is_lost_or_wrong_a_healthy_core_gets_on_and_every_rare_event_is_met) {
  SeedReport all = expect_clean_seeds(1, kSeeds);
  for (const auto& [name, times] : all.counters)
    std::printf("%-44s %lld\n", name.c_str(), static_cast<long long>(times));
  if (all.seeds < kSeeds) return;
  EXPECT_EQ(never_reached(all.counters), std::vector<std::string>());
}

}  // namespace
}  // namespace moldau::sim
