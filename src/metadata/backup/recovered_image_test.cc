#include "metadata/backup/recovered_image.h"

#include <gtest/gtest.h>

#include "metadata/backup/cleanup_pause.h"
#include "metadata/bootstrap_records.h"
#include "metadata/replay/image_replay.h"

namespace moldau {
namespace {

constexpr Uuid kOrders{7, 1}, kOther{7, 2};

// Brokers 1 and 2 have the only partition of `orders`, in leader epoch 5.
class RecoveredImageTest : public testing::Test {
 protected:
  RecoveredImageTest() {
    const RecordBuffer bootstrap = default_bootstrap_records();
    for (size_t i = 0; i < bootstrap.size(); ++i) replay(bootstrap[i]);
    for (const int32_t id : {1, 2}) register_broker(id, kMoldauFeature);
    write(protocol::TopicRecord{.name = "orders", .topic_id = kOrders});
    write(PartitionRegistration{
        .replicas = {1, 2}, .isr = {1}, .leader = BrokerId(1), .leader_epoch = LeaderEpoch(5)}
              .to_record(kOrders, PartitionId(0)));
    write(protocol::ConfigRecord{
        .resource_type = 2, .resource_name = "orders", .name = "retention.ms", .value = "9"});
    for (const int32_t id : {1, 2, 3}) nodes_.push_back({.node = BrokerId(id), .stopped = true});
  }
  void replay(Bytes record) {
    EXPECT_TRUE(replay_.replay(record, {replay_.image().end().offset, LeaderEpoch(1)}));
  }
  template <class Record>
  void write(const Record& record) {
    RecordBuffer records;
    records.add(record, 0);
    replay(records[0]);
  }
  void register_broker(int32_t id, std::string_view feature) {
    write(protocol::RegisterBrokerRecord{.broker_id = id, .features = {{feature, 0, 1}}, .fenced = false});
  }
  void has_log(size_t node, int32_t epoch, int64_t end, Uuid topic = kOrders, int32_t index = 0) {
    nodes_[node - 1].logs.push_back(
        {"orders", {topic, PartitionId(index)}, {9, node}, {Offset(end), LeaderEpoch(epoch)}});
  }
  RecoveredImage recovered(WallMs now = 1) { return recover_image(replay_.image(), nodes_, now).value(); }
  PartitionRegistration partition(int32_t index = 0) {
    return *recovered().image.topic("orders")->partition(PartitionId(index));
  }

  ImageReplay replay_;
  std::vector<NodeBackup> nodes_;
};

TEST_F(RecoveredImageTest, TrustsNoIsrAndReusesNoNumber) {
  has_log(1, 5, 10);
  has_log(2, 700'000, 20);
  EXPECT_FALSE(partition().has_leader());
  EXPECT_FALSE(partition().is_member(BrokerId(1)));
  EXPECT_GT(partition().leader_epoch, LeaderEpoch(700'000));
  EXPECT_FALSE(recovered().image.is_active(BrokerId(1)));
  EXPECT_GT(recovered(2).image.next_producer_id(), recovered(1).image.next_producer_id());
  EXPECT_EQ(*recovered().image.config(ConfigType::kTopic, "orders", "retention.ms"), "9");
  EXPECT_TRUE(recovered().notes.empty());
}

TEST_F(RecoveredImageTest, ExceedsTheEpochsOfAnEarlierRecovery) {
  const PartitionRegistration first = partition();
  nodes_[1].image = recovered().image;
  EXPECT_GT(partition().leader_epoch, first.leader_epoch);
  EXPECT_GT(partition().partition_epoch, first.partition_epoch);
}

TEST_F(RecoveredImageTest, TurnsUncleanElectionsOffEverywhere) {
  constexpr std::string_view kKey = "unclean.leader.election.enable";
  has_log(1, 5, 10);
  EXPECT_EQ(*recovered().image.config(ConfigType::kBroker, "", kKey), "false") << "a file may turn it on";
  write(
      protocol::ConfigRecord{.resource_type = 2, .resource_name = "orders", .name = kKey, .value = " TRUE"});
  write(protocol::ConfigRecord{.resource_type = 4, .resource_name = "", .name = kKey, .value = "true"});
  write(protocol::ConfigRecord{.resource_type = 4, .resource_name = "1", .name = kKey, .value = "true"});
  write(protocol::ConfigRecord{.resource_type = 4, .resource_name = "2", .name = kKey, .value = "false"});
  const RecoveredImage result = recovered();
  EXPECT_FALSE(result.image.config(ConfigType::kTopic, "orders", kKey));
  EXPECT_FALSE(result.image.config(ConfigType::kBroker, "1", kKey));
  EXPECT_EQ(*result.image.config(ConfigType::kBroker, "2", kKey), "false");
  EXPECT_EQ(*result.image.config(ConfigType::kBroker, "", kKey), "false");
  EXPECT_EQ(result.notes.size(), 3U);
}

TEST_F(RecoveredImageTest, ChoosesTheBestLogIfABrokerCannotReport) {
  register_broker(1, kKraftFeature);
  has_log(1, 5, 30);
  has_log(2, 6, 20);
  EXPECT_EQ(partition().isr, ReplicaList{2});
}

TEST_F(RecoveredImageTest, FollowsAMoveToAnUnknownBroker) {
  has_log(2, 5, 10);
  has_log(3, 6, 20);
  EXPECT_EQ(partition().replicas, (ReplicaList{3, 2}));
  EXPECT_EQ(partition().directory_of(BrokerId(3)), (Uuid{9, 3}));
  EXPECT_TRUE(recovered().image.broker(BrokerId(3)));
  nodes_.erase(nodes_.begin());
  EXPECT_EQ(partition().replicas, (ReplicaList{1, 2, 3})) << "broker 1 may still have a log";
}

TEST_F(RecoveredImageTest, IgnoresAFormerReplicaUnlessItIsTheLast) {
  has_log(3, 2, 10);
  EXPECT_TRUE(partition().replicas.contains(BrokerId(3)));
  has_log(1, 5, 20);
  EXPECT_EQ(partition().replicas, (ReplicaList{1, 2}));
}

TEST_F(RecoveredImageTest, AddsPartitionsWithoutGaps) {
  has_log(2, 0, 1, kOrders, 2);
  EXPECT_EQ(partition(1).replicas, ReplicaList{2});
  EXPECT_EQ(partition(2).isr, ReplicaList{2});
  has_log(2, 0, 1, kOrders, INT32_MAX);
  EXPECT_FALSE(recover_image(replay_.image(), nodes_, 1));
}

TEST_F(RecoveredImageTest, ARebuiltTopicGetsItsConfiguredSizeOnlyIfLogsMayBeAbsent) {
  has_log(1, 0, 1, kOther, 1);
  const auto rebuilt = [&] {
    return *recover_image(replay_.image(), nodes_, 1, {{"orders", 3}})->image.topic(kOther);
  };
  EXPECT_EQ(rebuilt().partitions.size(), 2U);
  nodes_.resize(1);
  EXPECT_EQ(rebuilt().partition(PartitionId(2))->replicas, ReplicaList{1});
  EXPECT_EQ(
      recover_image(replay_.image(), nodes_, 1, {{"orders", 50}})->image.topic(kOther)->partitions.size(),
      2U);
}

TEST_F(RecoveredImageTest, ARecreatedTopicReplacesANamesakeThatIsGone) {
  has_log(1, 0, 1, kOther);
  EXPECT_EQ(recovered().image.topic("orders")->id, kOther);
  EXPECT_EQ(*recovered().image.config(ConfigType::kTopic, "orders", "retention.ms"), "-1");
  has_log(2, 5, 1);
  EXPECT_EQ(recovered().image.topic("orders")->id, kOrders);
  EXPECT_TRUE(recovered().notes.at(0).contains(kOther.text()));
  const ClusterImage backup = replay_.image();
  write(protocol::RemoveTopicRecord{.topic_id = kOrders});
  write(protocol::TopicRecord{.name = "orders", .topic_id = kOther});
  nodes_[0].image = replay_.image();
  EXPECT_EQ(recover_image(backup, nodes_, 1)->image.topic("orders")->id, kOther);
  replay_.advance({Offset(1000), LeaderEpoch(300'000)});
  nodes_[0].image = replay_.image();
  EXPECT_EQ(recover_image(backup, nodes_, 1)->image.topic("orders")->id, kOrders) << "after another recovery";
}

TEST_F(RecoveredImageTest, ATopicDeletedWhileItsBrokerWasDownStaysDeleted) {
  has_log(2, 5, 10);
  nodes_[1].image = replay_.image();
  write(protocol::RemoveTopicRecord{.topic_id = kOrders});
  EXPECT_FALSE(recovered().image.topic("orders"));
  replay_.advance({Offset(1000), LeaderEpoch(300'000)});
  EXPECT_TRUE(recovered().image.topic("orders")) << "an earlier recovery may have missed it";
}

TEST_F(RecoveredImageTest, ABackupRoundTripsAndDetectsEveryDamagedByte) {
  has_log(1, 5, 10);
  nodes_[0].image = replay_.image();
  const std::string bytes = encode_backup(nodes_[0]);
  const NodeBackup read = decode_backup(as_bytes(bytes)).value();
  EXPECT_TRUE(read.image.same_content(replay_.image()));
  EXPECT_EQ(read.image.end(), replay_.image().end());
  EXPECT_EQ(read.logs, nodes_[0].logs);
  EXPECT_TRUE(decode_backup(as_bytes(encode_backup(nodes_[1]))).value().image.empty());
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    ++damaged[i];
    EXPECT_FALSE(decode_backup(as_bytes(damaged))) << i;
    EXPECT_FALSE(decode_backup(as_bytes(bytes).first(i))) << i;
  }
}

TEST_F(RecoveredImageTest, ThePauseIsReadLikeAnyBoolean) {
  write(protocol::ConfigRecord{
      .resource_type = 4, .resource_name = "", .name = kCleanupPaused, .value = " TRUE"});
  EXPECT_TRUE(pauses_cleanup(replay_.image()));
}

}  // namespace
}  // namespace moldau
