#include "sim/whole/scenarios.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

constexpr uint64_t kSeedsPerScenario = 2;

class QuorumScenario : public testing::TestWithParam<size_t> {};

TEST_P(QuorumScenario, HappensAndViolatesNothing) {
  for (uint64_t round = 0; round < kSeedsPerScenario; ++round) {
    const uint64_t seed = 1 + GetParam() + round * all_scenarios().size();
    for (const Violation& violation : run_scenario({.seed = seed}).violations)
      ADD_FAILURE() << violation.invariant << ": " << violation.text
                    << "\n  replay: ./dev sim WORLD=scenario SEED=" << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(All, QuorumScenario, testing::Range<size_t>(0, all_scenarios().size()),
                         [](const testing::TestParamInfo<size_t>& which) {
                           return all_scenarios()[which.param].name;
                         });

}  // namespace
}  // namespace moldau::sim
