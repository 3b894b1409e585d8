// What the controller does by itself for quorum topics, with more partitions than one pass takes. On simulated time.
#include <gtest/gtest.h>

#include <map>

#include "controller/driver/testdata/controller_node.h"
#include "metadata/quorum_acks.h"

namespace moldau {
namespace {

// Brokers 2 to 5 run elsewhere. Every partition has the replicas 2, 3 and 4.
class QuorumAcksTest : public testing::Test {
 protected:
  QuorumAcksTest() : w_(51, {.controller = {.session_timeout = std::chrono::hours(1)}, .broker = false}) {
    EXPECT_TRUE(w_.until([&] { return w_.node().running() && w_.process().active(); }));
    protocol::UpdateFeaturesRequest upgrade;
    upgrade.feature_updates.push_back(
        {.feature = kQuorumAcksFeature, .max_version_level = 1, .upgrade_type = 1});
    EXPECT_EQ(w_.call(upgrade)->message.error_code, 0);
    for (int32_t id = 2; id <= 5; ++id) {
      protocol::BrokerRegistrationRequest request = w_.registration_of(id);
      request.features.push_back({kQuorumAcksFeature, 0, 1});
      request.log_dirs = {Uuid{6, static_cast<uint64_t>(600 + id)}};
      epochs_[id] = w_.call(request)->message.broker_epoch;
      EXPECT_TRUE(w_.call(heartbeat_of(id)));
    }
  }

  protocol::BrokerHeartbeatRequest heartbeat_of(int32_t id) {
    return {.broker_id = id, .broker_epoch = epochs_[id], .current_metadata_offset = 1'000'000};
  }
  void fence(int32_t id) {
    protocol::BrokerHeartbeatRequest request = heartbeat_of(id);
    request.want_fence = true;
    EXPECT_TRUE(w_.call(request)->message.is_fenced);
  }
  Uuid create(std::string_view name, int32_t partitions, std::string_view k) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = -1, .replication_factor = -1});
    request.topics[0].configs.push_back({kQuorumRequiredAcks, k});
    for (int32_t i = 0; i < partitions; ++i) request.topics[0].assignments.push_back({i, {2, 3, 4}});
    return w_.call(request)->message.topics[0].topic_id;
  }
  // Broker 2 proposes this for all partitions of the topic.
  void propose(const Uuid& topic, const std::vector<int32_t>& isr, int8_t slack) {
    protocol::AlterPartitionRequest request{.broker_id = 2, .broker_epoch = epochs_[2]};
    request.topics.push_back({.topic_id = topic});
    w_.process().image()->topic(topic)->partitions.for_each(
        [&](PartitionId index, const PartitionRegistration& p) {
          auto& proposal = request.topics[0].partitions.emplace_back();
          proposal.partition_index = index.value;
          proposal.leader_epoch = p.leader_epoch.value;
          proposal.partition_epoch = p.partition_epoch.value;
          proposal.slack = slack;
          for (const int32_t id : isr) proposal.new_isr_with_epochs.push_back({id, epochs_[id]});
        });
    EXPECT_EQ(w_.call(request)->message.topics[0].partitions[0].error_code, 0);
  }
  // After the controller has had a second for its own work.
  int count(const std::function<bool(PartitionId, const PartitionRegistration&)>& holds) {
    w_.until([] { return false; }, std::chrono::seconds(1));
    int found = 0;
    w_.process().image()->topics().for_each([&](const Uuid&, const TopicImage& topic) {
      topic.partitions.for_each(
          [&](PartitionId index, const PartitionRegistration& p) { found += holds(index, p); });
    });
    return found;
  }

  test::ControllerWorld w_;
  std::map<int32_t, int64_t> epochs_;
};

TEST_F(QuorumAcksTest, S57_reports_that_arrive_in_rotation_elect_every_partition) {
  constexpr int32_t kPerTopic = 5'500, kPerHeartbeat = 10'000;
  const Uuid topics[] = {create("a", kPerTopic, "2"), create("b", kPerTopic, "2")};
  for (const Uuid& topic : topics) propose(topic, {2, 3, 4}, 1);
  fence(2);
  const auto longest = [](int32_t partition) { return 3 + partition % 2; };
  const auto report = [&](int32_t id, int32_t first) {
    protocol::BrokerHeartbeatRequest request = heartbeat_of(id);
    for (int32_t n = first; n < first + kPerHeartbeat; ++n) {
      const int32_t partition = n % kPerTopic;
      request.log_ends.push_back({topics[n / kPerTopic % 2], partition, 1, longest(partition) == id ? 9 : 8});
    }
    EXPECT_TRUE(w_.call(request));
  };
  const auto elected = [&](PartitionId index, const PartitionRegistration& p) {
    return p.leader.value == longest(index.value) && p.slack == 1;
  };
  report(3, 0);
  EXPECT_EQ(count(elected), 0);
  report(4, 1'000);
  EXPECT_EQ(count(elected), 9'000) << "those that both have reported";
  report(3, kPerHeartbeat);
  report(4, 1'000 + kPerHeartbeat);
  EXPECT_EQ(count(elected), 2 * kPerTopic);
}

TEST_F(QuorumAcksTest, ReassignmentsCompleteWhenKOrMinInsyncReplicasIsLowered) {
  constexpr int32_t kPartitions = 1'100;
  const auto set = [&](std::string_view key, std::optional<std::string_view> value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = 2, .resource_name = "t"});
    request.resources[0].configs.push_back(
        {.name = key, .config_operation = value ? int8_t{0} : int8_t{1}, .value = value});
    EXPECT_EQ(w_.call(request)->message.responses[0].error_code, 0);
  };
  const auto completed = [](PartitionId, const PartitionRegistration& p) {
    return p.replicas == ReplicaList{3, 4, 5};
  };
  fence(4);
  const std::pair<std::string_view, std::optional<std::string_view>> changes[] = {
      {kQuorumRequiredAcks, "2"}, {kQuorumRequiredAcks, std::nullopt}, {"min.insync.replicas", "2"}};
  for (const auto& [key, value] : changes) {
    const Uuid topic = create("t", kPartitions, "2");
    set(key, "3");
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({.name = "t"});
    for (int32_t i = 0; i < kPartitions; ++i)
      request.topics[0].partitions.push_back({i, std::vector{3, 4, 5}});
    EXPECT_TRUE(w_.call(request));
    propose(topic, {2, 3, 5}, kNoSlackChange);
    set("retention.ms", "1000");
    EXPECT_EQ(count(completed), 0) << "only two of the target are in sync";
    set(key, value);
    EXPECT_EQ(count(completed), kPartitions) << key << "=" << value.value_or("(deleted)");
    EXPECT_EQ(w_.remove("t"), ErrorCode::kNone);
  }
}

}  // namespace
}  // namespace moldau
