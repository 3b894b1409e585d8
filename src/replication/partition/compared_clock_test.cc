#include "replication/replica/compared_clock.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

constexpr WallMs kNoon = 1'800'000'000'000, kMonthMs = 30LL * 24 * 3600 * 1000;
constexpr Instant kCompared(std::chrono::seconds(100)), kSecondLater(std::chrono::seconds(101));

TEST(ComparedClock, UsesItsOwnTimeWithoutOtherNodesOrWithinTheTolerance) {
  ComparedClock clock;
  EXPECT_EQ(clock.expiry_ms(kCompared, kNoon), kNoon);
  EXPECT_EQ(clock.stamp_ms(kCompared, kNoon), kNoon);
  clock.compare(kCompared, kNoon, kNoon);
  EXPECT_EQ(clock.expiry_ms(kCompared, kNoon + 5000), kNoon + 5000);
  EXPECT_EQ(clock.stamp_ms(kCompared, kNoon - 5000), kNoon - 5000);
}

TEST(ComparedClock, NothingExpiresBeforeTheComparison) {
  ComparedClock clock;
  clock.await_comparison();
  EXPECT_EQ(clock.expiry_ms(kCompared, kNoon), 0);
  EXPECT_EQ(clock.stamp_ms(kCompared, kNoon), kNoon);
  clock.compare(kCompared, 0, 0);
  EXPECT_EQ(clock.expiry_ms(kCompared, kNoon), 0);
  clock.compare(kCompared, -1, -1);
  EXPECT_EQ(clock.expiry_ms(kCompared, kNoon), kNoon);
}

TEST(ComparedClock, AJumpAfterTheComparisonNeitherExpiresDataNorAgesRecords) {
  ComparedClock clock;
  clock.compare(kCompared, kNoon, kNoon);
  EXPECT_EQ(clock.expiry_ms(kSecondLater, kNoon + kMonthMs), kNoon + 1000);
  EXPECT_EQ(clock.stamp_ms(kSecondLater, kNoon - kMonthMs), kNoon + 1000);
  EXPECT_EQ(clock.stamp_ms(kSecondLater, kNoon + kMonthMs), kNoon + 1000);
}

TEST(ComparedClock, OneWrongClockAmongTheOthersChangesNothing) {
  for (const WallMs wrong : {kNoon - kMonthMs, kNoon + kMonthMs}) {
    ComparedClock clock;
    clock.compare(kCompared, std::min(kNoon, wrong), std::max(kNoon, wrong));
    EXPECT_EQ(clock.expiry_ms(kCompared, kNoon), kNoon);
    EXPECT_EQ(clock.stamp_ms(kCompared, kNoon), kNoon);
  }
}

}  // namespace
}  // namespace moldau
