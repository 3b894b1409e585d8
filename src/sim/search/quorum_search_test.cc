#include "sim/search/quorum_search.h"

#include <gtest/gtest.h>

#include <iostream>

namespace moldau::sim {
namespace {

class QuorumSearch : public testing::TestWithParam<SearchBounds> {};

TEST_P(QuorumSearch, NoOrderOfStepsLosesACommittedRecord) {
  const SearchResult result = search_quorum_acks(GetParam());
  std::cout << result.states << " states\n";
  EXPECT_EQ(result.violation, "");
  EXPECT_EQ(result.commits_after_election > 0, GetParam().records > 0);
  EXPECT_GT(GetParam().bad_replica ? result.rescues : result.decisive_elections, 0);
}

std::string by_index(const testing::TestParamInfo<SearchBounds>& info) {
  return std::to_string(info.index);
}

auto values(std::span<const SearchBounds> bounds) {
  return testing::ValuesIn(bounds.begin(), bounds.end());
}

constexpr size_t kWideBounds = 2;  // the first ones, which have the most states

INSTANTIATE_TEST_SUITE_P(Bounds, QuorumSearch, values(quorum_search_bounds().subspan(kWideBounds)), by_index);
INSTANTIATE_TEST_SUITE_P(SlowWideBounds, QuorumSearch, values(quorum_search_bounds().first(kWideBounds)),
                         by_index);
INSTANTIATE_TEST_SUITE_P(SlowBounds, QuorumSearch, values(slow_search_bounds()), by_index);

}  // namespace
}  // namespace moldau::sim
