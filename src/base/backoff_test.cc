#include "base/backoff.h"

#include <gtest/gtest.h>

#include <set>

namespace moldau {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, DoublesUpToItsLimitAndEndsAtTheDeadline) {
  const Backoff backoff{100ms, 1s, 0};
  EXPECT_EQ(backoff.delay(0, {}), 100ms);
  EXPECT_EQ(backoff.delay(3, {}), 800ms);
  EXPECT_EQ(backoff.delay(INT64_MAX, {}), 1s);
  EXPECT_EQ(backoff.delay_before(Instant(300ms), 1, {}), 200ms);
  EXPECT_FALSE(backoff.delay_before(Instant(300ms), 2, {}));
  EXPECT_EQ((Backoff{1h, Duration::max(), 0}.delay(99, {})), Duration::max());
}

TEST(Backoff, SpreadsCloseMomentsOverTheWholeJitter) {
  std::set<int64_t> delays;
  for (Instant now(1h); now < Instant(1h + 1ms); now += 1us)
    delays.insert(to_ms(Backoff{100ms, 1s}.delay(0, now)));
  EXPECT_EQ(delays.size(), 40U);
  EXPECT_EQ(*delays.begin(), 80);
}

}  // namespace
}  // namespace moldau
