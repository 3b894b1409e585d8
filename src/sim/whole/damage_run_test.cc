#include "sim/whole/damage_run.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

void expect_repaired(uint64_t first_seed, uint64_t seeds) {
  int64_t flipped = 0;
  for (uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    ClusterRunResult result = run_damage({.seed = seed});
    flipped += result.rare["damage: a bit of a batch"];
    for (const Violation& violation : result.violations)
      ADD_FAILURE() << violation.invariant << ": " << violation.text
                    << "\n  replay: ./dev sim WORLD=damage SEED=" << seed;
  }
  EXPECT_GT(flipped, 0);
}

TEST(DamagedCluster, RepairsEveryBatchWithAnIntactCopy) {
  expect_repaired(1, 20);
}

TEST(DamagedCluster, AVoterThatIsKilledDuringItsRepairStartsAgain) {
  expect_repaired(215, 1);
}

TEST(DamagedCluster, AnEpochThatBeginsInDamageIsCorrected) {
  expect_repaired(3281304077430, 1);
}

TEST(DamagedCluster, AnAbortDuringAColdReadIsListed) {
  expect_repaired(1662889462641, 1);
}

TEST(DamagedCluster, ACoordinatorDoesNotEndItsLoadAtARaisedOffset) {
  expect_repaired(1726393992286, 1);
}

TEST(DamagedCluster, AnOffsetThatMovedPastADamagedBatchIsFound) {
  expect_repaired(939034765684, 1);
}

TEST(DamagedCluster, TwoRaisedEpochsAtASegmentsEndAreFound) {
  expect_repaired(939034766000, 1);
}

TEST(SlowDamagedCluster, RepairsEveryBatchWithAnIntactCopy) {
  expect_repaired(21, 200);
}

}  // namespace
}  // namespace moldau::sim
