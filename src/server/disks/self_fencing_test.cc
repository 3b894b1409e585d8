#include "server/disks/self_fencing.h"

#include <gtest/gtest.h>

#include "api/test_image.h"

namespace moldau::server {
namespace {

// Of broker 1. Broker 2 is active, and broker 3 is fenced.
bool fences_itself(std::vector<api::testing::TestPartition> partitions, int32_t min_isr = 1,
                   Duration blocked_for = std::chrono::seconds(10)) {
  api::testing::TestImage image;
  image.broker(1).broker(2).broker(3, {"PLAINTEXT"}, true).topic("t", 1, std::move(partitions));
  return should_fence_itself(*image.take(), BrokerId(1), min_isr, blocked_for);
}

TEST(SelfFencing, MostPartitionsMustGoOnWithoutTheBroker) {
  const api::testing::TestPartition shared{{1, 2, 3}, {1, 2}}, ahead{{1, 2}, {1}}, offline{{1, 3}, {3}, -1};
  EXPECT_TRUE(fences_itself({shared, shared, ahead}));
  EXPECT_FALSE(fences_itself({shared, ahead}));
  EXPECT_FALSE(fences_itself({offline}));
  EXPECT_FALSE(fences_itself({shared}, 2));
  EXPECT_FALSE(fences_itself({shared}, 1, std::chrono::seconds(9)));
}

}  // namespace
}  // namespace moldau::server
