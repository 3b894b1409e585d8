#include "replication/replica/leader_lease.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

constexpr Duration kMaxSilence = std::chrono::seconds(3);

Instant second(int number) {
  return Instant(std::chrono::seconds(number));
}

TEST(LeaderLease, NeedsNoFetchUntilItEnds) {
  LeaderLease lease;
  lease.set_end(second(104));
  for (int now = 100; now <= 104; ++now)
    EXPECT_EQ(lease.needs_fetch_after(second(now), kMaxSilence), std::nullopt);
  EXPECT_EQ(lease.needs_fetch_after(second(105), kMaxSilence), second(105) - kMaxSilence);
}

TEST(LeaderLease, IgnoresTheFetchesThatArriveJustAfterAPause) {
  LeaderLease lease;
  lease.set_end(second(104));
  EXPECT_EQ(lease.needs_fetch_after(second(100), kMaxSilence), std::nullopt);
  EXPECT_EQ(lease.needs_fetch_after(second(120), kMaxSilence), second(120) + kMaxMessageDelay);
  EXPECT_EQ(lease.needs_fetch_after(second(122), kMaxSilence), second(120) + kMaxMessageDelay);
}

}  // namespace
}  // namespace moldau
