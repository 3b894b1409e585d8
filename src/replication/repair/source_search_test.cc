#include "replication/repair/source_search.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(SourceSearchTest, TriesInSyncReplicasFirstAndResumesAtTheNearestCopy) {
  SourceSearch search(Offset(10), {{.id = BrokerId(1), .in_sync = false}, {.id = BrokerId(2)}});
  EXPECT_EQ(search.source()->id, BrokerId(2));
  search.on_no_copy(Offset(12));
  search.on_no_copy(Offset(15));
  EXPECT_EQ(search.source(), nullptr);
  EXPECT_TRUE(search.waiting_for().empty());
  EXPECT_EQ(search.resume_at(), Offset(12));
}

TEST(SourceSearchTest, ReturnsToACopyWithGapsAfterAllOthers) {
  SourceSearch search(Offset(10), {{.id = BrokerId(1)}, {.id = BrokerId(2)}});
  search.on_copy_with_gaps();
  EXPECT_FALSE(search.is_last_resort());
  search.on_no_copy();
  ASSERT_TRUE(search.is_last_resort());
  EXPECT_EQ(search.source()->id, BrokerId(1));
}

TEST(SourceSearchTest, WaitsForAnAbsentReplicaInsteadOfTakingGaps) {
  SourceSearch search(Offset(10), {{.id = BrokerId(1)}, {.id = BrokerId(2), .reachable = false}});
  search.on_copy_with_gaps();
  EXPECT_EQ(search.source(), nullptr);
  EXPECT_EQ(search.waiting_for(), std::vector{BrokerId(2)});
}

}  // namespace
}  // namespace moldau
