#include "sim/whole/tiered_run.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

void expect_clean_tiering(uint64_t first_seed, uint64_t seeds) {
  std::map<std::string, int64_t> counters;
  for (uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    const ClusterRunResult result = run_tiered({.seed = seed});
    for (const auto& [name, count] : result.rare) counters[name] += count;
    for (const auto& [invariant, text] : result.violations)
      ADD_FAILURE() << invariant << ": " << text << "\n  replay: ./dev sim WORLD=tiered SEED=" << seed;
  }
  for (const char* name : {"tier: a remote fetch", "tier: a follower restarted from the store",
                           "tier: a remote segment expired", "tier: an upload was abandoned"})
    EXPECT_GT(counters[name], 0) << name;
}

TEST(TieredCluster, KeepsItsInvariants) {
  expect_clean_tiering(1, 12);
}

TEST(TieredCluster, ASeedReplaysToTheSameTrace) {
  EXPECT_EQ(run_tiered({.seed = 1}).trace_hash, run_tiered({.seed = 1}).trace_hash);
}

TEST(SlowTieredCluster, KeepsItsInvariants) {
  expect_clean_tiering(13, 80);
}

}  // namespace
}  // namespace moldau::sim
