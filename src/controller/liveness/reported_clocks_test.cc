#include "controller/liveness/reported_clocks.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

using ClockRange = ReportedClocks::Range;
constexpr Instant kActive(std::chrono::hours(1));

TEST(ReportedClocks, GivesTheRangeOfTheOtherClocksAsTheyAreNow) {
  ReportedClocks clocks(kActive);
  clocks.note(BrokerId(1), kActive, 900'000);
  clocks.note(BrokerId(2), kActive, 5000);
  clocks.note(BrokerId(3), kActive + from_ms(500), 7000);
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive + from_ms(1000), true), (ClockRange{6000, 7500}));
}

TEST(ReportedClocks, WaitsForAnotherBrokerButNotForEver) {
  ReportedClocks clocks(kActive);
  clocks.note(BrokerId(1), kActive, 5000);
  clocks.note(BrokerId(2), kActive, -1);  // an older release
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive, false), ClockRange{});
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive, true), (ClockRange{0, 0}));
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive + ReportedClocks::kPatience, true), ClockRange{});
}

TEST(ReportedClocks, OneOtherClockOverrulesNoTimestamp) {
  ReportedClocks clocks(kActive);
  clocks.note(BrokerId(2), kActive, 5000);
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive, false), (ClockRange{-1, 5000}));
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive, true), (ClockRange{0, 5000}));
}

TEST(ReportedClocks, ForgetsANodeThatIsGone) {
  ReportedClocks clocks(kActive);
  clocks.note(BrokerId(2), kActive, 5000);
  EXPECT_EQ(clocks.besides(BrokerId(1), kActive + ReportedClocks::kMemory * 2, true), ClockRange{});
}

}  // namespace
}  // namespace moldau
