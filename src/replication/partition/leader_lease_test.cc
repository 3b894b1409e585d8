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

TEST(LeaderLease, DoesNotTakeAnIdleLaneForAPausedOne) {
  LeaderLease lease;
  lease.set_end(second(104));
  for (Instant now = second(100); now < second(120); now += LeaderLease::awake_interval())
    lease.note_awake(now);
  EXPECT_EQ(lease.needs_fetch_after(second(120), kMaxSilence), second(120) - kMaxSilence);
}

TEST(LinkReturn, IgnoresTheFetchesThatArriveJustAfterACut) {
  LinkReturn link;
  EXPECT_EQ(link.needs_fetch_after(second(120)), second(120) + kMaxMessageDelay);
  EXPECT_EQ(link.needs_fetch_after(second(122)), second(120) + kMaxMessageDelay);
}

TEST(HeartbeatLease, IgnoresTheResponsesThatArriveJustAfterAGap) {
  HeartbeatLease lease(std::chrono::seconds(2), std::chrono::seconds(9));
  EXPECT_EQ(lease.on_response(second(100)), second(104));
  EXPECT_EQ(lease.on_response(second(120)), Instant::min());
  EXPECT_EQ(lease.on_response(second(120)), Instant::min());
  EXPECT_EQ(lease.on_response(second(122)), second(126));
}

TEST(HeartbeatLease, EndsBeforeTheBrokerCanBeReplaced) {
  HeartbeatLease short_session(std::chrono::seconds(1), std::chrono::seconds(2));
  EXPECT_EQ(short_session.on_response(second(100)), second(101));
  HeartbeatLease long_interval(std::chrono::seconds(10), std::chrono::seconds(60));
  EXPECT_EQ(long_interval.on_response(second(100)), second(104));
  EXPECT_EQ(long_interval.on_response(second(110)), second(114));
}

}  // namespace
}  // namespace moldau
