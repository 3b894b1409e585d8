#include <gtest/gtest.h>

#include "base/json/json.h"
#include "controller/partition/lost_end_records.h"
#include "controller/reassignment_planner.h"
#include "controller/status/controller_status.h"
#include "controller/testdata/large_cluster.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

std::string text(const json::Value& value) {
  if (!value.is_array()) return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
  std::string out;
  for (const json::Value& each : value.get_array()) out += (out.empty() ? "" : ", ") + text(each);
  return out;
}

class StatusTest : public testing::Test {
 protected:
  // "topic-0" has one partition, all others have as many as there are.
  explicit StatusTest(int32_t brokers = 4) : cluster_(brokers) { cluster_.create_topics(1, 1); }

  const TopicImage& topic() { return *cluster_.image().topic("topic-0"); }
  const PartitionRegistration& partition() { return *topic().partition(PartitionId(0)); }
  void at(Duration passed) { cluster_.observed().set_now(Instant(passed)); }

  void reassign(std::vector<int32_t> target) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"topic-0", {{0, std::move(target)}}});
    const auto plan = plan_reassignments(cluster_.view(), request);
    ASSERT_TRUE(plan);
    ASSERT_EQ(plan->response.responses[0].partitions[0].error_code, 0);
    cluster_.apply(plan->records, plan->atomic, cause_of(request));
  }
  void remove_topic() {
    RecordBuffer records;
    records.add(protocol::RemoveTopicRecord{.topic_id = topic().id}, 0);
    cluster_.apply(records, true, {Operation::kTopicDeletion});
  }
  void all_heard_of_everything(const std::vector<int32_t>& brokers) {
    for (int32_t id : brokers) cluster_.sessions().heard_offset(BrokerId(id), cluster_.next_offset());
  }

  json::Value status(Duration now = {}) {
    const ControllerStatus status =
        observe(cluster_.view(), cluster_.observed().operations(), term_, Instant(now));
    auto json = json::parse(status_json(status, cluster_.image()));
    EXPECT_TRUE(json);
    return json ? *json : json::Value();
  }
  // The only operation of the kind.
  json::Value operation(const json::Value& status, std::string_view name) {
    std::vector<json::Value> found;
    for (const json::Value& o : status.at("operations").as_array())
      if (text(o.at("operation")) == name) found.push_back(o);
    EXPECT_EQ(found.size(), 1u) << name;
    return found.empty() ? json::Value() : found[0];
  }
  json::Value history(std::string_view topic = "topic-0") {
    auto json = json::parse(history_json(history_of(cluster_.view(), cluster_.observed().transitions(),
                                                    cluster_.next_offset(), topic, PartitionId(0))));
    EXPECT_TRUE(json);
    return json ? *json : json::Value();
  }
  int32_t absent() {  // the broker that has no replica
    for (int32_t id = 1; id <= 4; ++id)
      if (!partition().replicas.contains(BrokerId(id))) return id;
    return 0;
  }

  test::LargeCluster cluster_;
  ControllerTermFacts term_;
};

TEST_F(StatusTest, CountsTheStatesOfPartitionsReplicasAndBrokers) {
  json::Value all = status();
  EXPECT_EQ(text(all.at("partitions").at("OnlinePartition")), "1");
  EXPECT_EQ(text(all.at("replicas").at("OnlineReplica")), "3");
  EXPECT_EQ(text(all.at("brokers").at("active")), "4");
  EXPECT_FALSE(json::find(&all.at("partitions"), "NonExistentPartition"));
  const std::vector<int32_t> replicas = partition().replicas.to_vector();
  for (int32_t id : replicas) cluster_.die(id);
  all = status();
  EXPECT_EQ(text(all.at("partitions").at("OnlinePartition")), "0");
  EXPECT_EQ(text(all.at("partitions").at("OfflinePartition")), "1");
  EXPECT_EQ(text(all.at("replicas").at("OfflineReplica")), "3");
  EXPECT_EQ(text(all.at("brokers").at("fenced")), "3");
  reassign({replicas[0], absent()});
  all = status();
  EXPECT_EQ(text(all.at("replicas").at("NewReplica")), "1");
}

TEST_F(StatusTest, AReassignmentSaysItsStepHowFarItIsAndWhatItWaitsFor) {
  const std::vector<int32_t> replicas = partition().replicas.to_vector();
  const int32_t fresh = absent();
  at(10s);
  reassign({replicas[0], replicas[1], fresh});
  json::Value o = operation(status(14s), "onPartitionReassignment");
  EXPECT_EQ(text(o.at("topic")), "topic-0");
  EXPECT_EQ(text(o.at("running_ms")), "4000");
  EXPECT_EQ(text(o.at("step")), "4 of 12: the new replicas join the ISR");
  EXPECT_EQ(text(o.at("progress").at("done")) + "/" + text(o.at("progress").at("of")), "0/1");
  EXPECT_TRUE(o.at("eta_ms").is_null()) << "none has ended yet: nobody knows how long one takes";
  EXPECT_EQ(text(o.at("waits_for")),
            "the replica on broker " + std::to_string(fresh) + " has to catch up and join the ISR");
  ControllerStatus among_others =
      observe(cluster_.view(), cluster_.observed().operations(), term_, Instant(30s));
  among_others.reassigning = 3;
  among_others.reassignments_completed = 2;
  o = operation(*json::parse(status_json(among_others, cluster_.image())), "onPartitionReassignment");
  EXPECT_EQ(text(o.at("eta_ms")), "30000") << "two have ended in 20 s, three are left";
  cluster_.die(fresh);
  EXPECT_EQ(text(operation(status(), "onPartitionReassignment").at("waits_for")),
            "broker " + std::to_string(fresh) + " is fenced");
  reassign(replicas);  // back, in one record
  EXPECT_TRUE(status().at("operations").as_array().empty());
}

TEST_F(StatusTest, TheElectionThatEndsAReassignmentIsClean) {
  const PartitionRegistration before = partition();
  PartitionRegistration after = before;
  after.leader = BrokerId(absent());
  after.replicas = after.isr = ReplicaList{absent()};
  EXPECT_FALSE(is_unclean_election(before, after));
  after.recovery_state = LeaderRecoveryState::kRecovering;
  EXPECT_TRUE(is_unclean_election(before, after));
  EXPECT_FALSE(is_unclean_election(after, after));
}

TEST_F(StatusTest, ReassignmentsThatEndTellHowLongTheOthersTake) {
  cluster_.create_topics(1, 4);
  const TopicImage& many = *cluster_.image().topic("topic-1");
  RunningOperations operations;
  const auto move = [&](int32_t index, bool begin, Duration now) {
    PartitionRegistration before = *many.partition(PartitionId(index)), after = before;
    (begin ? after : before).adding_replicas = ReplicaList{9};
    operations.note({many.id, PartitionId(index)}, &before, after, Offset(1), Instant(now));
  };
  for (int32_t i = 0; i < 4; ++i) move(i, true, 100s);
  move(0, false, 110s);
  ControllerStatus status = observe(cluster_.view(), operations, term_, Instant(120s));
  EXPECT_EQ(status.reassigning, 3);
  EXPECT_EQ(status.reassignments_completed, 1);
  EXPECT_EQ(status.reassigning_for, 20s);
  for (int32_t i = 1; i < 4; ++i) move(i, false, 130s);
  move(0, true, 500s);
  status = observe(cluster_.view(), operations, term_, Instant(501s));
  EXPECT_EQ(status.reassignments_completed, 0) << "the rate is that of those which run together";
  EXPECT_EQ(status.reassigning_for, 1s);
}

TEST_F(StatusTest, ADeletionRunsUntilEveryBrokerHasAppliedIt) {
  const std::vector<int32_t> replicas = partition().replicas.to_vector();
  cluster_.die(replicas[2]);
  at(0s);
  remove_topic();
  json::Value all = status(3s);
  EXPECT_EQ(text(all.at("replicas").at("ReplicaDeletionStarted")), "2");
  EXPECT_EQ(text(all.at("replicas").at("ReplicaDeletionIneligible")), "1");
  json::Value o = operation(all, "topic deletion");
  EXPECT_EQ(text(o.at("topic")), "topic-0");
  EXPECT_EQ(text(o.at("running_ms")), "3000");
  EXPECT_EQ(text(o.at("step")), "ReplicaDeletionIneligible");
  EXPECT_EQ(o.at("waits_for").as_array().size(), 3u);
  all_heard_of_everything({replicas[0], replicas[1]});
  all = status();
  EXPECT_EQ(text(all.at("replicas").at("ReplicaDeletionStarted")), "0");
  EXPECT_EQ(text(operation(all, "topic deletion").at("waits_for")),
            "broker " + std::to_string(replicas[2]) + " is fenced");
  cluster_.start(replicas[2]);
  all_heard_of_everything({replicas[2]});
  all = status();
  EXPECT_EQ(text(all.at("replicas").at("ReplicaDeletionIneligible")), "0");
  EXPECT_TRUE(all.at("operations").as_array().empty());
}

TEST_F(StatusTest, AControlledShutdownNamesWhoHasntHeardOfIt) {
  const int32_t leader = partition().leader.value;
  cluster_.sessions().touch(BrokerId(leader), BrokerEpoch(1), Instant());
  protocol::BrokerHeartbeatRequest h{.broker_id = leader,
                                     .broker_epoch = cluster_.image().broker(BrokerId(leader))->epoch.value,
                                     .current_metadata_offset = 1,
                                     .want_shut_down = true};
  cluster_.in_passes([&] { return plan_heartbeat(cluster_.view(), h); }, cause_of(h));
  cluster_.sessions().begin_shutdown(BrokerId(leader), cluster_.next_offset());
  const int32_t behind = partition().isr[0].value;
  for (int32_t id = 1; id <= 4; ++id)
    cluster_.sessions().heard_offset(BrokerId(id), id == behind ? Offset(1) : cluster_.next_offset());
  const json::Value all = status();
  EXPECT_EQ(text(all.at("brokers").at("in_controlled_shutdown")), "1");
  const json::Value o = operation(all, "controlled shutdown");
  EXPECT_EQ(text(o.at("leads")), "0");
  EXPECT_EQ(text(o.at("step")), "the other brokers learn the new leaders");
  EXPECT_EQ(text(o.at("waits_for")), "broker " + std::to_string(behind) +
                                         " to have the metadata up to offset " +
                                         std::to_string(cluster_.next_offset().value));
}

TEST_F(StatusTest, AnOperationBetweenTwoPassesIsSeen) {
  const Cause cause{Operation::kBrokerFailure, partition().leader};
  RunningOperations& operations = cluster_.observed().operations();
  operations.note_pass(cause, 5000, true, Instant(1s));
  json::Value o = operation(status(2s), "onBrokerFailure");
  EXPECT_EQ(text(o.at("step")), "pass 2");
  EXPECT_EQ(text(o.at("progress").at("done")), "5000");
  EXPECT_TRUE(o.at("eta_ms").is_null()) << "more than it carries: nobody knows";
  operations.note_pass(cause, 10, false, Instant(2s));
  EXPECT_TRUE(status().at("operations").as_array().empty());
}

TEST(StatusOfPlaceholders, EachSaysWhatItWaitsFor) {
  test::LargeCluster cluster(2);
  cluster.options.broker_configs["enable.under.replicated.topic.creation"] = "true";
  cluster.create_topics(1, 1);
  const auto waits_for = [&] {
    const std::string json =
        status_json(observe(cluster.view(), cluster.observed().operations(), {}, Instant()), cluster.image());
    const auto parsed = json::parse(json);
    const auto& operations = parsed->at("operations").as_array();
    return operations.empty()
               ? std::string()
               : text(operations[0].at("operation")) + ": " + text(operations[0].at("waits_for"));
  };
  EXPECT_EQ(waits_for(), "filling of placeholders: an active broker that has no replica of it");
  cluster.start(3);
  EXPECT_EQ(waits_for(), "filling of placeholders: the next pass");
}

TEST_F(StatusTest, RefusedTransitionsAreCountedAndTheLastOnesShown) {
  term_.illegal_transitions = 7;
  term_.last_refused = {"t-0: OnlinePartition to NewPartition"};
  const json::Value all = status();
  EXPECT_EQ(text(all.at("refused_transitions").at("count")), "7");
  EXPECT_EQ(text(all.at("refused_transitions").at("last")), "t-0: OnlinePartition to NewPartition");
}

TEST_F(StatusTest, APartitionsTransitionsHaveTheirCausesAndRecords) {
  const BrokerId leader = partition().leader;
  cluster_.die(leader.value);
  const json::Value told = history();
  EXPECT_EQ(text(told.at("state")), "OnlinePartition");
  EXPECT_EQ(told.at("replicas").as_array().size(), 3u);
  const auto& transitions = told.at("transitions").as_array();
  ASSERT_EQ(transitions.size(), 2u);
  EXPECT_EQ(text(transitions[0].at("cause")), "onNewTopicCreation");
  EXPECT_EQ(text(transitions[0].at("states")), "NonExistentPartition, NewPartition, OnlinePartition");
  EXPECT_EQ(text(transitions[0].at("record")), "PartitionRecord");
  EXPECT_FALSE(json::find(&transitions[0], "before"));
  EXPECT_EQ(text(transitions[1].at("cause")), "onBrokerFailure");
  EXPECT_EQ(text(transitions[1].at("broker")), std::to_string(leader.value));
  EXPECT_EQ(text(transitions[1].at("states")), "OnlinePartition, OnlinePartition");
  EXPECT_EQ(text(transitions[1].at("before").at("leader")), std::to_string(leader.value));
  EXPECT_EQ(text(transitions[1].at("after").at("leader")), std::to_string(partition().leader.value));
  EXPECT_EQ(text(transitions[1].at("record")), "PartitionChangeRecord");
  EXPECT_EQ(text(transitions[1].at("data").at("leader")), std::to_string(partition().leader.value));
}

TEST_F(StatusTest, ATopicThatWasDeletedAndCreatedAnewHasBothHistories) {
  remove_topic();
  json::Value told = history();
  EXPECT_EQ(text(told.at("state")), "NonExistentPartition");
  ASSERT_EQ(told.at("transitions").as_array().size(), 2u);
  EXPECT_EQ(text(told.at("transitions").as_array()[1].at("states")), "OnlinePartition, NonExistentPartition");
  EXPECT_EQ(text(told.at("transitions").as_array()[1].at("record")), "RemoveTopicRecord");
  cluster_.create_topics(1, 1);  // the same name: it is the first free one
  EXPECT_EQ(history().at("transitions").as_array().size(), 3u);
}

TEST_F(StatusTest, TheRingForgetsTheOldestFirst) {
  TransitionRing ring;
  const PartitionRegistration p = partition();
  for (size_t i = 0; i < 2 * TransitionRing::kMost + 10; ++i) {
    ring.begin({}, Offset(static_cast<int64_t>(i)), 0, {});
    ring.note({topic().id, PartitionId(static_cast<int32_t>(i % 2))}, &p, p);
  }
  EXPECT_EQ(ring.size(), TransitionRing::kMost);
  const auto last = ring.of(cluster_.image(), "topic-0", PartitionId(1), 3);
  ASSERT_EQ(last.size(), 3u);
  EXPECT_EQ(last.back().offset.value, static_cast<int64_t>(2 * TransitionRing::kMost + 9));
  EXPECT_EQ(last.front().offset.value, static_cast<int64_t>(2 * TransitionRing::kMost + 5));
}

TEST_F(StatusTest, RemovalsAreBoundedABroker) {
  RunningOperations operations;
  for (int64_t i = 0; i < 1000; ++i) {
    TopicImage image{"t", Uuid{7, static_cast<uint64_t>(i)}, {}};
    image.partitions.set(PartitionId(0), partition());
    operations.note_deleted(image, Offset(i), Instant());
  }
  EXPECT_EQ(operations.deletions().size(), RunningOperations::kMostDeletions);
  int64_t replicas = 0;
  for (const auto& [broker, queue] : operations.removals()) {
    EXPECT_LE(queue.size(), RunningOperations::kMostRemovalsPerBroker);
    for (const auto& removal : queue) replicas += removal.replicas;
  }
  EXPECT_EQ(replicas, 3000);
}

}  // namespace
}  // namespace moldau
