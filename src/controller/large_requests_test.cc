// Requests with very many entries or very long values.
#include <gtest/gtest.h>

#include "config/alteration.h"
#include "controller/testdata/controller_requests.h"
#include "protocol/metadata/config_record.h"

namespace moldau {
namespace {

// With quadratic work each of these tests takes minutes.
constexpr int kEntries = 100'000;

class LargeRequests : public testing::Test {
 protected:
  LargeRequests() {
    cluster_.start({1, 2});
    cluster_.settle();
    test::create(cluster_, "t", {{1}});
  }

  static std::string pairs(int first, int count) {
    std::string list;
    for (int i = first; i < first + count; ++i) list += (i > first ? "," : "") + std::to_string(i) + ":1001";
    return list;
  }
  static std::vector<Uuid> directories(uint64_t high) {
    std::vector<Uuid> ids(kEntries);
    for (size_t i = 0; i < ids.size(); ++i) ids[i] = {high, i};
    return ids;
  }

  test::FakeCluster cluster_;
};

TEST_F(LargeRequests, AppendPastTheLongestStringIsInvalidConfig) {
  constexpr std::string_view kKey = "leader.replication.throttled.replicas";
  const std::string first = pairs(10000, 2000), second = pairs(20000, 2000);
  test::set_config(cluster_, "t", kKey, first);
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = 2,
                               .resource_name = "t",
                               .configs = {{.name = kKey, .config_operation = 2, .value = second}}});
  const auto plan = plan_incremental_alter_configs(cluster_.view(), request);
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->response.responses.at(0).error_code, static_cast<int16_t>(ErrorCode::kInvalidConfig));
  EXPECT_TRUE(plan->records.empty());
}

TEST_F(LargeRequests, RecordThatCannotBeEncodedIsNeverWritten) {
  for (const size_t size : {kMaxRecordStringBytes, kMaxRecordStringBytes + 1}) {
    const std::string value(size, 'x');
    RecordBuffer records, copy;
    records.add(protocol::ConfigRecord{.resource_type = 4, .name = "k", .value = value}, 0);
    copy.add_framed(records[0]);
    const auto batches = batches_of(copy, true, cluster_.image().metadata_version(), {});
    EXPECT_EQ(batches ? ErrorCode::kNone : batches.error().code,
              size == kMaxRecordStringBytes ? ErrorCode::kNone : ErrorCode::kUnknownServerError);
  }
}

TEST_F(LargeRequests, AppendAndSubtractOfLongLists) {
  const config::Key* key = config::find(config::topic_keys(), "leader.replication.throttled.replicas");
  const std::string all = pairs(0, kEntries), upper = pairs(1, kEntries - 1);
  EXPECT_TRUE(**config::altered(key, key->name, &all, config::Operation::kAppend, all) == all);
  EXPECT_EQ(**config::altered(key, key->name, &all, config::Operation::kSubtract, upper), "0:1001");
}

TEST_F(LargeRequests, RepeatedFeatureMakesOneRecordAndTheLastEntryCounts) {
  protocol::UpdateFeaturesRequest request;
  request.feature_updates.assign(
      kEntries, {.feature = kEligibleLeaderReplicasFeature, .max_version_level = 1, .upgrade_type = 1});
  request.feature_updates.back().max_version_level = 0;
  const auto plan = plan_update_features(cluster_.view(), request, 1);
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->records.size(), 1u);
  EXPECT_EQ(plan->response.results.size(), request.feature_updates.size());
  cluster_.apply(*plan);
  EXPECT_EQ(cluster_.image().feature_level(kEligibleLeaderReplicasFeature), 0);
}

TEST_F(LargeRequests, BrokersWithVeryManyDirectories) {
  for (const int32_t id : {3, 4}) {
    cluster_.broker(id).dirs = directories(static_cast<uint64_t>(id));
    cluster_.restart(id);
  }
  cluster_.broker(3).offline = directories(5);
  cluster_.broker(4).cordoned = cluster_.broker(4).dirs;
  cluster_.tick();
  cluster_.tick();
  EXPECT_TRUE(cluster_.is_serving(BrokerId(3)));
  EXPECT_FALSE(cluster_.image().broker(BrokerId(4))->has_uncordoned_dir());
}

TEST_F(LargeRequests, ReassignmentErrorsDoNotRepeatALongTopicName) {
  const std::string name(30'000, 'n');
  protocol::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = name, .partitions = {{0, std::nullopt}}});
  const auto plan = plan_reassignments(cluster_.view(), request);
  ASSERT_TRUE(plan);
  EXPECT_LT(plan->response.responses.at(0).partitions.at(0).error_message->size(), 300u);
}

}  // namespace
}  // namespace moldau
