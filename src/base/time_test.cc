#include "base/time.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

constexpr WallMs kLeast = std::numeric_limits<WallMs>::min(), kMost = std::numeric_limits<WallMs>::max();

TEST(TimeTest, what_records_and_clients_say_of_time_stays_within_int64) {
  EXPECT_EQ(ms_between(1000, 1500), 500);
  EXPECT_EQ(ms_between(1500, 1000), -500);
  EXPECT_EQ(ms_between(kLeast, 1'000'000), kMost)
      << "an offset that was committed then is old, whatever the retention is";
  EXPECT_EQ(ms_between(kMost, -2), kLeast);
  EXPECT_EQ(wall_after(1000, 500), 1500);
  EXPECT_EQ(wall_after(1000, kMost), kMost);
  EXPECT_EQ(wall_after(-2, kLeast), kLeast);
}

TEST(TimeTest, DurationsFromOutsideSaturate) {
  EXPECT_EQ(from_ms(1500), std::chrono::milliseconds(1500));
  EXPECT_EQ(from_ms(-1), std::chrono::milliseconds(-1));
  EXPECT_EQ(from_ms(kMost), kForever);
  EXPECT_EQ(from_ms(kLeast), -kForever);
  EXPECT_EQ(from_seconds(0.25), std::chrono::milliseconds(250));
  EXPECT_EQ(from_seconds(1e300), kForever);
  EXPECT_EQ(from_seconds(-1e300), -kForever);
  EXPECT_EQ(to_ms(from_ms(86'400'000)), 86'400'000);
  EXPECT_GT(Instant(kForever) + 8 * kForever, Instant(kForever));
}

}  // namespace
}  // namespace moldau
