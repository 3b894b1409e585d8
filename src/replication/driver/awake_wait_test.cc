#include "replication/driver/awake_wait.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(AwakeWait, BeginsAgainAfterASecondPause) {
  AwakeWait wait;
  Instant now{};
  EXPECT_TRUE(wait.finish(now));
  wait.note_awake(now);
  now += 2 * kMaxMessageDelay;
  for (const Instant end = now + kMaxMessageDelay; now < end; now += AwakeWait::kTick)
    EXPECT_FALSE(wait.finish(now));
  EXPECT_TRUE(wait.finish(now));
  EXPECT_TRUE(wait.finish(now + 2 * kMaxMessageDelay));
}

}  // namespace
}  // namespace moldau
