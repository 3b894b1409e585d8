#include "coordinator/transaction/owner_search.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(OwnerSearchTest, NothingIsHangingUntilEachCurrentCoordinatorHasResponded) {
  OwnerSearch search({{PartitionId(0), LeaderEpoch(3)}, {PartitionId(1), LeaderEpoch(5)}});
  search.on_response({.coordinators = {{0, 3, {1}}}});
  search.on_response({});
  search.on_response({.coordinators = {{1, 4, {}}}});
  EXPECT_FALSE(search.is_hanging(0));
  search.on_response({.coordinators = {{1, 5, {}}}});
  EXPECT_TRUE(search.is_hanging(0));
  EXPECT_FALSE(search.is_hanging(1));
}

}  // namespace
}  // namespace moldau
