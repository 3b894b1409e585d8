#include "api/share_state/share_state.h"

#include <gtest/gtest.h>

#include "api/test_bench.h"
#include "protocol/messages/write_share_group_state.h"

namespace moldau::api::testing {
namespace {

TEST(ShareStateApi, RepeatedWritesAllRunAndAnyErrorIsReported) {
  TestBench bench;
  protocol::WriteShareGroupStateRequest request{.group_id = "g"};
  request.topics.emplace_back().partitions = {
      {.partition = 1, .state_epoch = -1}, {.partition = 0}, {.partition = 1}};
  const auto partitions = bench.ask(request, 1).results.at(0).partitions;
  EXPECT_EQ(bench.share_coordinator.last.parts.size(), 3U);
  ASSERT_EQ(partitions.size(), 2U);
  EXPECT_EQ(partitions[0].error_code, 0);
  EXPECT_EQ(static_cast<ErrorCode>(partitions[1].error_code), ErrorCode::kFencedStateEpoch);
}

TEST(ShareStateApi, AnOversizedRequestReachesNoCoordinator) {
  TestBench bench;
  const std::string group(32, 'g');
  protocol::WriteShareGroupStateRequest request{.group_id = group};
  request.topics.emplace_back().partitions.resize(124'000);
  EXPECT_EQ(static_cast<ErrorCode>(bench.ask(request, 1).results.at(0).partitions.at(0).error_code),
            ErrorCode::kInvalidRequest);
  EXPECT_TRUE(bench.share_coordinator.last.parts.empty());
}

TEST(ShareStateApi, AKeyHasAGroupATopicIdAndAPartition) {
  const std::string id = Uuid{1, 2}.text();
  EXPECT_EQ(canonical_share_key("a:b:" + id + ":07"), "a:b:" + id + ":7");
  for (const std::string& key :
       {id, id + ":0", " :" + id + ":0", "g:" + id + ":", "g:" + id + "xyz:0", "g:" + id + ":2147483648"})
    EXPECT_FALSE(canonical_share_key(key)) << key;
}

}  // namespace
}  // namespace moldau::api::testing
