#include "io/verified_ranges.h"

#include <gtest/gtest.h>

namespace moldau::io {
namespace {

TEST(VerifiedRanges, NoByteIsTrustedForLongerThanAMinute) {
  VerifiedRanges ranges;
  for (int64_t second = 0; second < 60; ++second) ranges.note(second * 10, (second + 1) * 10, second);
  EXPECT_TRUE(ranges.covers(0, 600, 59));
  EXPECT_FALSE(ranges.covers(0, 601, 59));
  EXPECT_FALSE(ranges.covers(0, 10, 60));
  EXPECT_TRUE(ranges.covers(300, 600, 60));
}

TEST(VerifiedRanges, AGapIsNotCovered) {
  VerifiedRanges ranges;
  ranges.note(0, 10, 0);
  ranges.note(11, 20, 0);
  EXPECT_FALSE(ranges.covers(5, 15, 0));
  EXPECT_TRUE(ranges.covers(11, 15, 0));
}

TEST(VerifiedRanges, ReadAheadAndRewritesEndTheTrust) {
  VerifiedRanges ranges;
  ranges.note(0, 10, 0);
  ranges.note(100, 200, 0);
  ranges.on_read_of_others(10, 20);
  EXPECT_FALSE(ranges.covers(100, 200, 0));
  ranges.forget_from(10);
  EXPECT_TRUE(ranges.covers(0, 10, 0));
  ranges.forget_from(9);
  EXPECT_FALSE(ranges.covers(0, 10, 0));
}

}  // namespace
}  // namespace moldau::io
