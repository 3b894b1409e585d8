#include "controller/status/replica_history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "controller/isr_planner.h"
#include "controller/reassignment_planner.h"
#include "controller/status/controller_status.h"
#include "controller/status/reassignment_steps.h"
#include "controller/testdata/large_cluster.h"

namespace moldau {
namespace {

// One partition on the brokers 1, 2 and 3 of six.
class ReplicaHistoryTest : public testing::Test {
 protected:
  ReplicaHistoryTest() : cluster_(6) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back(
        {.name = "t", .num_partitions = -1, .replication_factor = -1, .assignments = {{0, {1, 2, 3}}}});
    RandomStream random({1, 2, 3, 4});
    const auto plan = plan_create_topics(cluster_.view(), request, {}, random);
    cluster_.apply(plan->records, plan->atomic, cause_of(request));
    id_ = cluster_.image().topic("t")->id;
  }

  void reassign(std::optional<std::vector<int32_t>> target) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"t", {{0, std::move(target)}}});
    cluster_.in_passes([&] { return plan_reassignments(cluster_.view(), request); }, cause_of(request));
  }
  void join_isr(int32_t broker) {
    const PartitionRegistration& now = *cluster_.image().partition({id_, PartitionId(0)});
    protocol::AlterPartitionRequest request;
    request.broker_id = now.leader.value;
    request.broker_epoch = cluster_.image().broker(now.leader)->epoch.value;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = id_;
    auto& partition = topic.partitions.emplace_back();
    partition.leader_epoch = now.leader_epoch.value;
    partition.partition_epoch = now.partition_epoch.value;
    partition.new_isr = now.isr.to_vector();
    partition.new_isr.push_back(broker);
    cluster_.in_passes([&] { return plan_alter_partition(cluster_.view(), request, 2); }, cause_of(request));
  }
  void report_all_applied(int32_t broker) {
    cluster_.sessions().heard_offset(BrokerId(broker), cluster_.next_offset());
  }

  std::vector<HistoryEntry> entries() {
    return history_of(cluster_.view(), cluster_.observed().transitions(), cluster_.next_offset(), "t",
                      PartitionId(0))
        .transitions;
  }
  // A line for each entry that changes the replica.
  std::string states_of(int32_t broker) {
    std::string text;
    for (const HistoryEntry& entry : entries()) {
      const auto change = std::ranges::find(entry.replicas, BrokerId(broker), &ReplicaChange::broker);
      if (change == entry.replicas.end()) continue;
      text += fmt::format("{}:", name_of(entry.cause.operation));
      for (size_t i = 0; i < change->states.size(); ++i) {
        text += fmt::format(" {}", name_of(change->states[i]));
        EXPECT_TRUE(i == 0 || find_transition(change->states[i - 1], change->states[i])) << text;
      }
      text += "\n";
    }
    return text;
  }
  std::string steps() {
    std::string text;
    for (const HistoryEntry& entry : entries())
      for (const ReassignmentStep& step : reassignment_steps(entry))
        text += fmt::format("{} {{{}}} {}/{{{}}}\n", step.number ? std::to_string(*step.number) : step.action,
                            fmt::join(step.replicas.raw(), ","), step.leader.value,
                            fmt::join(step.isr.raw(), ","));
    return text;
  }

  static constexpr std::string_view kCreated =
      "onNewTopicCreation: NonExistentReplica NewReplica OnlineReplica\n";
  test::LargeCluster cluster_;
  Uuid id_;
};

TEST_F(ReplicaHistoryTest, S105_AMoveReadsLikeTheTableOfTheControllersDescription) {
  reassign({{4, 5, 6}});
  for (const int32_t broker : {4, 5, 6}) join_isr(broker);
  EXPECT_EQ(steps(),
            "initial state {1,2,3} 1/{1,2,3}\n"
            "2 {4,5,6,1,2,3} 1/{1,2,3}\n"
            "4 {4,5,6,1,2,3} 1/{1,2,3,4}\n"
            "4 {4,5,6,1,2,3} 1/{1,2,3,4,5}\n"
            "4 {4,5,6,1,2,3} 1/{1,2,3,4,5,6}\n"
            "7 {4,5,6,1,2,3} 4/{1,2,3,4,5,6}\n"
            "8 {4,5,6,1,2,3} 4/{4,5,6}\n"
            "10 {4,5,6} 4/{4,5,6}\n");
  EXPECT_EQ(states_of(4),
            "onPartitionReassignment: NonExistentReplica NewReplica\nISR change: NewReplica OnlineReplica\n");
  const std::string removed =
      std::string(kCreated) + "onPartitionReassignment: OnlineReplica OfflineReplica ReplicaDeletionStarted";
  EXPECT_EQ(states_of(1), removed + "\n");
  report_all_applied(1);
  EXPECT_EQ(states_of(1), removed + " ReplicaDeletionSuccessful NonExistentReplica\n");
  cluster_.die(2);
  EXPECT_EQ(states_of(2), removed + " ReplicaDeletionIneligible\n");
}

TEST_F(ReplicaHistoryTest, ACancellationDeletesTheNewReplica) {
  reassign({{1, 2, 4}});
  reassign(std::nullopt);
  EXPECT_TRUE(steps().ends_with("cancel the reassignment {1,2,3} 1/{1,2,3}\n")) << steps();
  EXPECT_TRUE(states_of(4).ends_with("NewReplica OfflineReplica ReplicaDeletionStarted\n")) << states_of(4);
}

TEST_F(ReplicaHistoryTest, AReplicaFollowsItsBrokerEvenWithoutARecordOfThePartition) {
  cluster_.die(3);
  cluster_.die(6);
  cluster_.start(3);
  cluster_.die(3);  // it has not rejoined the ISR
  EXPECT_EQ(states_of(3), std::string(kCreated) +
                              "onBrokerFailure: OnlineReplica OfflineReplica\n"
                              "onBrokerStartup: OfflineReplica OnlineReplica\n"
                              "onBrokerFailure: OnlineReplica OfflineReplica\n");
  EXPECT_EQ(entries().size(), 4U)
      << "the two records of the first failure are one entry, and broker 6 has no replica";
  EXPECT_EQ(states_of(1), kCreated);
  EXPECT_EQ(steps(), "");
}

TEST_F(ReplicaHistoryTest, ANewControllerKnowsTheReplicasOfOlderPartitions) {
  cluster_.die(3);
  cluster_.observed().rebuild(cluster_.image());
  cluster_.start(3);
  EXPECT_EQ(states_of(3), "onBrokerStartup: OfflineReplica OnlineReplica\n");
}

TEST_F(ReplicaHistoryTest, AReplicaOfADeletedTopicWaitsForItsBroker) {
  cluster_.die(3);
  RecordBuffer records;
  records.add(protocol::RemoveTopicRecord{.topic_id = id_}, 0);
  cluster_.apply(records, true, {Operation::kTopicDeletion});
  EXPECT_TRUE(states_of(3).ends_with("topic deletion: OfflineReplica ReplicaDeletionIneligible\n"))
      << states_of(3);
  cluster_.start(3);
  report_all_applied(3);
  EXPECT_TRUE(states_of(3).ends_with("ReplicaDeletionIneligible NonExistentReplica\n")) << states_of(3);
}

}  // namespace
}  // namespace moldau
