#include "sim/seed_jobs.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace moldau::sim {
namespace {

TEST(SeedJobs, EverySeedIsRunOnceWhateverAborts) {
  const SeedReport all = run_seeds(1, 1200, 2, [](uint64_t seed) {
    if (seed == 300 || seed == 301 || seed == 500) std::abort();
    SeedReport report;
    ++report.counters["seeds"];
    report.counters["sum of seeds"] += static_cast<int64_t>(seed);
    if (seed % 100 == 7) report.fail("I4: a name of several words");
    return report;
  });
  EXPECT_EQ(all.counters.at("seeds"), 1197);
  EXPECT_EQ(all.counters.at("sum of seeds"), 1200 * 1201 / 2 - 300 - 301 - 500);
  EXPECT_EQ(all.failures.at("assertion"), 3);
  EXPECT_EQ(all.failures.at("I4: a name of several words"), 12);
  EXPECT_EQ(all.failed, 15U);
  EXPECT_EQ(all.seeds, 1200U);
}

TEST(SeedJobs, RangeThatEndsEarlyHasNoGaps) {
  int processes = 0;
  const SeedReport all = run_seeds(
      101, 1'000'000, 2,
      [](uint64_t seed) {
        return SeedReport{.counters = {{"sum of seeds", static_cast<int64_t>(seed)}}};
      },
      [&] { return ++processes <= 3; });
  EXPECT_EQ(all.seeds, 30U);
  EXPECT_EQ(all.counters.at("sum of seeds"), (101 + 130) * 30 / 2);
}

}  // namespace
}  // namespace moldau::sim
