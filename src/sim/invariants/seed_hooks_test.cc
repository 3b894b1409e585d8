#include "sim/invariants/seed_hooks.h"

#include <gtest/gtest.h>

#include <set>

#include "sim/invariants/coverage.h"

namespace moldau::sim {
namespace {

TEST(SeedHooks, LimitIsFixedForOneSeedAndVariesBetweenSeeds) {
  RareEvents rare;
  std::set<int> drawn;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const SeedHooks hooks(seed, 50, rare);
    const int limit = internal_limit("batch", 5000, 2);
    EXPECT_EQ(internal_limit("batch", 5000, 2), limit);
    drawn.insert(limit);
  }
  EXPECT_EQ(*drawn.begin(), 2);
  EXPECT_EQ(*drawn.rbegin(), 5000);
  EXPECT_EQ(SimulationHooks::installed, nullptr);
}

// It uses a path of the product. One of its own would count as never reached by the seeds of this program.
TEST(SeedHooks, PathIsReportedUntilItIsReached) {
  RareEvents rare;
  const SeedHooks hooks(1, 0, rare);
  EXPECT_EQ(std::ranges::count(never_reached(rare.counts()), "path: unclean recovery"), 1);
  reached<"unclean recovery">();
  EXPECT_EQ(std::ranges::count(never_reached(rare.counts()), "path: unclean recovery"), 0);
}

}  // namespace
}  // namespace moldau::sim
