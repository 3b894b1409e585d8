#include "operations/admin/hanging.h"

#include <gtest/gtest.h>

namespace moldau::client {
namespace {

OpenTransaction open_at(int32_t partition, int64_t producer_id, int64_t start_offset) {
  return {.partition = {"orders", partition}, .producer_id = producer_id, .start_offset = start_offset};
}

TEST(HangingTest, ATransactionHangsUnlessItsCoordinatorListsThePartition) {
  TransactionsByProducer known;
  known[7] = {.transactional_id = "billing", .partitions = {{"orders", 0}, {"payments", 1}}};
  known[8] = {.transactional_id = "idle"};

  const TransactionDescription* owner = owner_of(open_at(0, 7, 10), known);
  ASSERT_NE(owner, nullptr);
  EXPECT_EQ(owner->transactional_id, "billing");
  EXPECT_EQ(owner_of(open_at(1, 7, 10), known), nullptr);
  EXPECT_EQ(owner_of(open_at(0, 8, 10), known), nullptr);
  EXPECT_EQ(owner_of(open_at(0, 9, 10), known), nullptr);
}

TEST(HangingTest, ATransactionThatEndedDuringTheSearchIsDropped) {
  OpenTransaction grown = open_at(0, 7, 10);
  grown.last_timestamp = 5;
  const auto left =
      still_open({open_at(0, 7, 10), open_at(1, 7, 10), open_at(0, 8, 20)}, {grown, open_at(0, 8, 25)});
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0].producer_id, 7);
  EXPECT_EQ(left[0].partition.partition, 0);
}

TEST(HangingTest, IdleTimeAcceptsAnyTimestamp) {
  EXPECT_EQ(idle_ms({.last_timestamp = 400}, 1000), 600);
  EXPECT_EQ(idle_ms({.last_timestamp = INT64_MIN}, 1000), 1000);
  EXPECT_LT(idle_ms({.last_timestamp = INT64_MAX}, 1000), 0);
}

TEST(HangingTest, AnAbortKeepsTheCoordinatorEpochOrUsesZero) {
  EXPECT_EQ(abort_coordinator_epoch({.coordinator_epoch = 4}), 4);
  EXPECT_EQ(abort_coordinator_epoch({.coordinator_epoch = -1}), 0);
}

}  // namespace
}  // namespace moldau::client
