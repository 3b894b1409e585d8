#include "coordinator/runtime/connection_slots.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(ConnectionSlots, OnlyTheLastSlotMixesConditions) {
  const auto follower = [](int32_t id) { return AckCondition{{BrokerId(1), BrokerId(id)}}; };
  ConnectionSlots slots(3);
  EXPECT_EQ(slots.acquire(follower(2)), 0U);
  EXPECT_EQ(slots.acquire(follower(3)), 1U);
  EXPECT_EQ(slots.acquire(follower(2)), 0U);
  EXPECT_EQ(slots.acquire(follower(4)), 2U);
  slots.release(0, 1);
  EXPECT_EQ(slots.acquire(follower(5)), 2U);
  slots.release(0, 1);
  slots.release(2, 2);
  EXPECT_EQ(slots.acquire(follower(3)), 1U);
  EXPECT_EQ(slots.acquire(follower(5)), 0U);
}

}  // namespace
}  // namespace moldau
