// Decisions that depend on the software that a registered node runs.
#include <gtest/gtest.h>

#include "controller/configs/quorum_opt_in.h"
#include "controller/testdata/controller_requests.h"
#include "controller/tiering/tiered_configs.h"
#include "metadata/backup/topic_restore.h"
#include "protocol/metadata/topic_record.h"

namespace moldau {
namespace {

class OtherReleases : public testing::Test {
 protected:
  template <class Record>
  void write(const Record& record, int16_t version) {
    OwnPlan plan;
    plan.records.add(record, version);
    ASSERT_TRUE(cluster_.apply(plan));
  }
  // Level 0: Apache Kafka.
  void register_broker(int32_t id, int16_t moldau_version) {
    protocol::RegisterBrokerRecord record{
        .broker_id = id, .broker_epoch = 1, .features = {{kKraftFeature, 0, 1}}};
    if (moldau_version > 0) record.features.push_back({kMoldauFeature, 0, moldau_version});
    record.log_dirs = {Uuid{9, static_cast<uint64_t>(id)}};
    write(record, 3);
  }

  test::FakeCluster cluster_;
};

TEST_F(OtherReleases, QuorumOptInNeedsEveryRegisteredNode) {
  const auto is_accepted = [this] {
    test::set_config(cluster_, "", kQuorumAcksOptIn, " True");
    return quorum_acks_opt_in(cluster_.image(), "t");
  };
  register_broker(1, 0);
  EXPECT_FALSE(is_accepted());
  register_broker(1, kThisReleaseLevel);
  protocol::RegisterControllerRecord controller{.controller_id = 7};
  write(controller, 0);
  EXPECT_FALSE(is_accepted());
  controller.features = {{kMoldauFeature, 0, kThisReleaseLevel}};
  write(controller, 0);
  EXPECT_TRUE(is_accepted());
  EXPECT_FALSE(quorum_acks_opt_in(cluster_.image(), "__consumer_offsets"));
}

TEST_F(OtherReleases, TieringNeedsAStoreOnEveryMoldauBroker) {
  const auto refusal = [this] {
    const Status valid =
        validate_tiered_configs("t", {{"remote.storage.enable", "true"}}, cluster_.image(), {});
    return valid ? "" : valid.error().message;
  };
  register_broker(1, kThisReleaseLevel);
  EXPECT_TRUE(refusal().starts_with("Tiered Storage functionality is disabled"));
  write(
      protocol::RegisterBrokerRecord{
          .broker_id = 2, .features = {{kMoldauFeature, 0, kThisReleaseLevel}, {kTieredStoreFeature, 0, 1}}},
      3);
  EXPECT_TRUE(refusal().starts_with("Broker 1 has no tiered storage"));
  register_broker(1, 0);
  EXPECT_EQ(refusal(), "");
}

TEST_F(OtherReleases, ARestoreNeedsMoldauBrokersAndCanBeRepeated) {
  protocol::CreateTopicsRequest request;
  request.topics.push_back({.name = "t",
                            .num_partitions = 1,
                            .replication_factor = 1,
                            .configs = {{"remote.storage.enable", "true"}, {kRestoringKey, "true"}},
                            .restore = {{7, 7}, 50, 9000}});
  const auto send = [&] {
    auto plan = plan_create_topics(cluster_.view(), request, {}, cluster_.random);
    EXPECT_TRUE(cluster_.apply(*plan));
    return static_cast<ErrorCode>(plan->response.topics.front().error_code);
  };
  register_broker(1, 0);
  EXPECT_EQ(send(), ErrorCode::kInvalidRequest);
  write(protocol::RegisterBrokerRecord{.broker_id = 1,
                                       .broker_epoch = 2,
                                       .features = {{kMoldauFeature, 0, kThisReleaseLevel},
                                                    {kTieredStoreFeature, 0, 1}},
                                       .fenced = false},
        3);
  for (const bool finish : {false, false, true, true}) {
    request.topics.front().restore.finish = finish;
    ASSERT_EQ(send(), ErrorCode::kNone);
    test::set_config(cluster_, "t", kRestoringKey, "true");
    EXPECT_EQ(is_restoring(cluster_.image(), "t"), !finish);
  }
  EXPECT_EQ(cluster_.image().partition({{7, 7}, PartitionId(0)})->leader_epoch.value, 50);
  EXPECT_EQ(cluster_.image().next_producer_id(), 9000);
  request.topics.front().restore.finish = false;
  EXPECT_EQ(send(), ErrorCode::kTopicAlreadyExists);
}

TEST_F(OtherReleases, KafkaGetsAnErrorForADeferredDirectoryReport) {
  const Uuid topic{7, 7}, old_disk{8, 1}, new_disk{9, 1};
  for (const int32_t id : {1, 2}) register_broker(id, 0);
  write(protocol::TopicRecord{.name = "t", .topic_id = topic}, 0);
  protocol::PartitionRecord partition{.partition_id = 0, .topic_id = topic, .replicas = {1, 2}, .isr = {2}};
  partition.directories = {old_disk, Uuid{9, 2}};
  write(partition, 1);
  protocol::AssignReplicasToDirsRequest request{.broker_id = 1, .broker_epoch = 1};
  request.directories.push_back({.id = new_disk, .topics = {{.topic_id = topic, .partitions = {{0}}}}});
  const auto result = [&] {
    const auto plan = plan_assign_replicas_to_dirs(cluster_.view(), request).value();
    EXPECT_EQ(plan.records.size(), 0u);
    return static_cast<ErrorCode>(plan.response.directories.at(0).topics.at(0).partitions.at(0).error_code);
  };
  EXPECT_EQ(result(), ErrorCode::kLeaderNotAvailable);
  register_broker(1, kThisReleaseLevel);
  EXPECT_EQ(result(), ErrorCode::kNone);
}

}  // namespace
}  // namespace moldau
