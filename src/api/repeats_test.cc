#include "api/repeats.h"

#include <gtest/gtest.h>

#include "api/test_bench.h"
#include "protocol/messages/describe_configs.h"

namespace moldau::api::testing {
namespace {

TEST(Repeats, AFewGetAResultEachAndManyGetOne) {
  for (const size_t repeats : {kMaxRepeats, kMaxRepeats + 1}) {
    TestBench bench;
    protocol::DescribeGroupsRequest request;
    request.groups.assign(1 + repeats, "g");
    request.groups.emplace_back("h");
    bench.send(request, 5);
    const std::vector<std::string_view> once = {"g", "h"};
    EXPECT_EQ(bench.groups.asked<protocol::DescribeGroupsRequest>().at(0).request.message.groups,
              repeats > kMaxRepeats ? once : request.groups);
  }
}

TEST(Repeats, OffsetFetchKeepsEachGroupsPartitionOnce) {
  TestBench bench;
  protocol::OffsetFetchRequest request;
  for (const std::string_view id : {"g", "h"}) {
    auto& group = request.groups.emplace_back();
    group.group_id = id;
    group.topics->push_back({.name = "t", .partition_indexes = std::vector<int32_t>(20, 3)});
  }
  request.groups.insert(request.groups.end(), 20, {.group_id = "g", .topics = std::nullopt});
  bench.send(request, 9);
  const auto& groups = bench.groups.asked<protocol::OffsetFetchRequest>().at(0).request.message.groups;
  ASSERT_EQ(groups.size(), 3u);
  EXPECT_EQ(groups[0].topics->at(0).partition_indexes, std::vector<int32_t>{3});
  EXPECT_EQ(groups[1].topics->at(0).partition_indexes, std::vector<int32_t>{3});
  EXPECT_FALSE(groups[2].topics);
}

TEST(Repeats, DescribeConfigsReturnsTheKeysOfAllMergedEntries) {
  TestBench bench;
  bench.images.image = TestImage().broker(1).topic("t", 1).take();
  constexpr auto kType = static_cast<int8_t>(ConfigType::kTopic);
  protocol::DescribeConfigsRequest request;
  request.resources.assign(20, {kType, "t", std::vector<std::string_view>{"retention.ms"}});
  request.resources.push_back({kType, "t", std::vector<std::string_view>{"segment.ms"}});
  const auto response = bench.ask(request, 4);
  ASSERT_EQ(response.results.size(), 1u);
  ASSERT_EQ(response.results[0].configs.size(), 2u);
  EXPECT_EQ(response.results[0].configs[0].name, "retention.ms");
  EXPECT_EQ(response.results[0].configs[1].name, "segment.ms");
}

}  // namespace
}  // namespace moldau::api::testing
