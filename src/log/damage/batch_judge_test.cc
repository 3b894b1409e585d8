#include "log/damage/batch_judge.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(BatchJudge, TrustsNeitherOfTwoOverlappingBatchesBetweenGaps) {
  BatchJudge judge({.base = Offset(21), .end = Offset(41)}, 0, {});
  ScannedBatch batch{};
  batch.frame.size = 100;
  for (const int64_t offset : {21, 28, 28, 40}) {
    batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  ASSERT_EQ(judge.ranges().size(), 1U);
  EXPECT_EQ(judge.ranges().front().first, Offset(22));
  EXPECT_EQ(judge.ranges().front().end, Offset(40));
}

TEST(BatchJudge, RejectsABatchThatHasMovedPastADamagedNeighbour) {
  for (const int64_t damaged : {30, 25}) {
    BatchJudge judge({.base = Offset(21), .end = Offset(41)}, 0, {});
    ScannedBatch batch{.frame = {.size = 100}};
    batch.frame.magic = kMagic2;
    for (const int64_t offset : {21, 30, 25, 40}) {
      batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
      offset == damaged ? judge.add_damaged(batch.frame, batch.position) : judge.add(batch);
      batch.position += batch.frame.size;
    }
    judge.finish(batch.position);
    EXPECT_EQ(judge.ranges().at(0).first, Offset(22));
    EXPECT_EQ(judge.ranges().at(0).end, Offset(40));
  }
}

}  // namespace
}  // namespace moldau
