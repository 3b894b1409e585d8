#include "sim/search/quorum_search.h"

#include <gtest/gtest.h>

#include <iostream>

namespace moldau::sim {
namespace {

class QuorumSearch : public testing::TestWithParam<size_t> {};

TEST_P(QuorumSearch, NoOrderOfStepsLosesACommittedRecord) {
  const SearchResult result = search_quorum_acks(quorum_search_bounds()[GetParam()]);
  std::cout << result.states << " states\n";
  EXPECT_EQ(result.violation, "");
  EXPECT_GT(result.commits_after_election, 0);
  EXPECT_GT(result.decisive_elections, 0);
}

INSTANTIATE_TEST_SUITE_P(Bounds, QuorumSearch, testing::Range<size_t>(0, quorum_search_bounds().size()));

}  // namespace
}  // namespace moldau::sim
