#include "operations/admin/load_plan.h"

#include <gtest/gtest.h>

namespace moldau::client {
namespace {

TEST(LoadSamples, TheTrafficOfAFormerLeaderCounts) {
  LoadSamples samples;
  samples.seconds = 10;
  for (const auto& [broker, bytes] : {std::pair(1, 700), std::pair(2, 300), std::pair(3, 0)}) {
    const ReplicaUsage::OfTopic::value_type replica{{0, broker}, {}};
    auto& before = samples.before.replicas["t"].emplace_back(replica).second;
    auto& now = samples.now.replicas["t"].emplace_back(replica).second;
    before.produced_bytes = before.consumed_bytes = 0;
    now.produced_bytes = now.consumed_bytes = bytes;
  }
  const auto load = samples.load_of("t", {0, BrokerId(2), 1, {1, 2, 3}, {1, 2, 3}, {}});
  ASSERT_TRUE(load);
  EXPECT_EQ(load->produced, 100);
  EXPECT_EQ(load->consumed, 100);
}

}  // namespace
}  // namespace moldau::client
