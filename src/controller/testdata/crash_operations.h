// For tests: operations whose controller is crashed at each of their steps. See crash_table.h.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "controller/testdata/controller_requests.h"

namespace moldau::test {

struct CrashOperation {
  std::string name;
  std::function<void(FakeCluster&)> prepare;  // then it settles
  std::function<void(FakeCluster&)> act;      // then it settles, and has its outcome
  std::function<bool(const FakeCluster&)> is_done;
  int32_t victim;  // the broker that dies along with the controller, and comes back after it
};

using CrashPreparation = std::function<void(FakeCluster&)>;

inline void add_of_brokers(std::vector<CrashOperation>& all, const CrashPreparation& three) {
  all.push_back({"registration of a new broker", three, [](FakeCluster& c) { c.start({4}); },
                 [](const FakeCluster& c) { return c.is_serving(BrokerId(4)); }, 3});
  all.push_back(
      {"fencing at the broker's request", three, [](FakeCluster& c) { c.broker(1).wants_fence = true; },
       [](const FakeCluster& c) { return c.image().broker(BrokerId(1))->fenced && leads(c, "t", 2); }, 3});
  all.push_back({"cordoning of a directory", three,
                 [](FakeCluster& c) {
                   c.broker(1).cordoned = {Uuid{9, 1001}};
                 },
                 [](const FakeCluster& c) { return !c.image().broker(BrokerId(1))->has_uncordoned_dir(); },
                 3});
  all.push_back({"assignment of a replica to a directory",
                 [three](FakeCluster& c) {
                   c.broker(1).dirs = {Uuid{9, 1001}, Uuid{9, 2001}};
                   three(c);
                 },
                 [](FakeCluster& c) { assign_directory(c, 1, "t", 0, 1); },
                 [](const FakeCluster& c) {
                   return partition(c, "t")->directory_of(BrokerId(1)) == Uuid{9, 2001};
                 },
                 1});
  all.push_back({"a block of producer ids", three, [](FakeCluster& c) { allocate_producer_ids(c, 1); },
                 [](const FakeCluster& c) { return c.image().next_producer_id().has_value(); }, 1});
}

inline void add_of_settings(std::vector<CrashOperation>& all, const CrashPreparation& three) {
  all.push_back({"configuration of a topic", three,
                 [](FakeCluster& c) { set_config(c, "t", "retention.ms", "1000"); },
                 [](const FakeCluster& c) {
                   return c.image().config(ConfigType::kTopic, "t", "retention.ms") != nullptr;
                 },
                 2});
  all.push_back({"change of feature levels", three, [](FakeCluster& c) { enable_eligible_leaders(c); },
                 [](const FakeCluster& c) {
                   return c.image().feature_level(kEligibleLeaderReplicasFeature) == 1 &&
                          c.image().config(ConfigType::kBroker, "", "min.insync.replicas") != nullptr;
                 },
                 1});
  all.push_back({"min.insync.replicas, with eligible leaders",
                 [](FakeCluster& c) {
                   enable_eligible_leaders(c);
                   c.start({1, 2, 3});
                   c.settle();
                   create(c, "t", {{1, 2, 3}});
                   set_config(c, "t", "min.insync.replicas", "3");
                   c.kill(1);
                   c.settle();
                 },
                 [](FakeCluster& c) { set_config(c, "t", "min.insync.replicas", "2"); },
                 [](const FakeCluster& c) {
                   const std::string* value =
                       c.image().config(ConfigType::kTopic, "t", "min.insync.replicas");
                   return value && *value == "2" && partition(c, "t")->elr.empty();
                 },
                 2});
}

// What the controller does from time to time: undone means that the next time is as good.
inline void add_unasked(std::vector<CrashOperation>& all, const CrashPreparation& alone) {
  all.push_back({"automatic preferred election",
                 [](FakeCluster& c) {
                   c.start({1, 2, 3});
                   c.settle();
                   create(c, "t", {{1, 2, 3}});
                   c.kill(1);
                   c.settle();
                   c.restart(1);
                 },
                 [](FakeCluster& c) { c.elect_unasked(); },
                 [](const FakeCluster& c) { return leads(c, "t", 1); }, 3});
  all.push_back({"automatic unclean election",
                 [alone](FakeCluster& c) {
                   alone(c);
                   for (int32_t id : {2, 1}) c.settle(), c.kill(id);
                   c.settle();
                   c.restart(2);
                   c.settle();
                   set_config(c, "u", "unclean.leader.election.enable", "true");
                 },
                 [](FakeCluster& c) { c.elect_unasked(); },
                 [](const FakeCluster& c) { return leads(c, "u", 2); }, 2});
}

// Topic "t" with quorum.required.acks=k on these of five brokers.
inline void prepare_quorum_topic(FakeCluster& c, const std::vector<int32_t>& replicas, int32_t k) {
  enable_quorum_acks(c);
  c.start({1, 2, 3, 4, 5});
  c.settle();
  create(c, "t", {replicas});
  set_config(c, "t", kQuorumRequiredAcks, std::to_string(k));
  c.settle();
}

inline void add_of_quorum_acks(std::vector<CrashOperation>& all) {
  // Three replicas with this k, of which these are dead.
  const auto three = [](int32_t k, std::vector<int32_t> dead) {
    return [=](FakeCluster& c) {
      prepare_quorum_topic(c, {1, 2, 3}, k);
      for (int32_t id : dead) c.kill(id);
      c.settle();
    };
  };
  const auto has_slack = [](const FakeCluster& c) {
    return partition(c, "t")->slack == 1 && partition(c, "t")->isr.size() == 3;
  };
  all.push_back({"quorum acks: proposal with slack", three(-1, {}),
                 [](FakeCluster& c) { set_config(c, "t", kQuorumRequiredAcks, "2"); }, has_slack, 3});
  all.push_back({"quorum acks: fence, clean election, new members",
                 [](FakeCluster& c) {
                   prepare_quorum_topic(c, {1, 2, 3, 4, 5}, 3);
                 },
                 [](FakeCluster& c) { c.kill(1); },
                 [](const FakeCluster& c) {
                   const PartitionRegistration& p = *partition(c, "t");
                   return p.has_leader() && !p.is_member(BrokerId(1)) && p.slack == 1;
                 },
                 5});
  all.push_back({"quorum acks: unclean election after all were killed",
                 [three](FakeCluster& c) {
                   three(2, {1, 2, 3})(c);
                   c.start({2, 3});
                 },
                 [](FakeCluster& c) { c.restart(1); }, has_slack, 2});
  all.push_back({"quorum acks: unclean election on request", three(2, {1, 2}),
                 [](FakeCluster& c) { elect(c, 1); },
                 [](const FakeCluster& c) { return leads(c, "t", 3) && partition(c, "t")->slack == 0; }, 3});
  all.push_back({"quorum acks: hand-over",
                 [three](FakeCluster& c) {
                   three(2, {1})(c);
                   c.restart(1);
                 },
                 [](FakeCluster& c) { elect(c, 0); },
                 [has_slack](const FakeCluster& c) { return leads(c, "t", 1) && has_slack(c); }, 4});
  all.push_back({"quorum acks: a lower k lets a reassignment complete",
                 [three](FakeCluster& c) {
                   three(3, {3})(c);
                   reassign(c, "t", 0, std::vector{2, 3, 4});
                 },
                 [](FakeCluster& c) { set_config(c, "t", kQuorumRequiredAcks, "2"); },
                 [](const FakeCluster& c) {
                   return has_replicas(c, "t", {2, 3, 4});
                 },
                 5});
}

inline std::vector<CrashOperation> crash_operations() {
  const auto six = [](FakeCluster& c) {
    c.start({1, 2, 3, 4, 5, 6});
    c.settle();
    create(c, "t", {{1, 2, 3}});
  };
  const auto three = [](FakeCluster& c) {
    c.start({1, 2, 3});
    c.settle();
    create(c, "t", {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}});
  };
  const auto alone = [](FakeCluster& c) {
    c.start({1, 2});
    c.settle();
    create(c, "t", {{1}});
    create(c, "u", {{1, 2}});
  };
  std::vector<CrashOperation> all;
  all.push_back({"onNewTopicCreation, onNewPartitionCreation",
                 [](FakeCluster& c) {
                   c.start({1, 2, 3});
                 },
                 [](FakeCluster& c) { create(c, "n", {}, 3, 3); },
                 [](const FakeCluster& c) { return partition(c, "n", 2) != nullptr; }, 1});
  all.push_back({"under-replicated creation",
                 [](FakeCluster& c) {
                   c.options.broker_configs["enable.under.replicated.topic.creation"] = "true";
                   c.start({1, 2});
                 },
                 [](FakeCluster& c) { create(c, "n", {}, 2, 3); },
                 [](const FakeCluster& c) { return partition(c, "n", 1) != nullptr; }, 1});
  all.push_back({"filling of placeholders",
                 [](FakeCluster& c) {
                   c.options.broker_configs["enable.under.replicated.topic.creation"] = "true";
                   c.start({1, 2});
                   c.settle();
                   create(c, "n", {}, 3, 3);
                 },
                 [](FakeCluster& c) { c.start({3}); },
                 [](const FakeCluster& c) {
                   for (int32_t i = 0; i < 3; ++i)
                     if (!partition(c, "n", i)->isr.contains(BrokerId(3))) return false;
                   return true;
                 },
                 3});
  all.push_back({"onNewPartitionCreation in an existing topic", three,
                 [](FakeCluster& c) { grow(c, "t", 6); },
                 [](const FakeCluster& c) { return partition(c, "t", 5) != nullptr; }, 2});
  all.push_back({"re-creation under the same name",
                 [three](FakeCluster& c) {
                   three(c);
                   c.settle();
                   c.kill(3);
                   c.settle();
                   remove(c, "t");
                 },
                 [](FakeCluster& c) {
                   create(c, "t", {{3, 1}});
                 },
                 [](const FakeCluster& c) { return partition(c, "t") != nullptr; }, 1});
  all.push_back({"topic deletion", three, [](FakeCluster& c) { remove(c, "t"); },
                 [](const FakeCluster& c) { return !c.image().topic("t"); }, 2});
  all.push_back({"topic deletion with a dead broker, while it is reassigned",
                 [six](FakeCluster& c) {
                   six(c);
                   c.settle();
                   c.kill(4);
                   c.settle();
                   reassign(c, "t", 0, std::vector{4, 5, 6});
                 },
                 [](FakeCluster& c) { remove(c, "t"); },
                 [](const FakeCluster& c) { return !c.image().topic("t"); }, 1});
  all.push_back({"onPartitionReassignment {1,2,3} to {4,5,6}", six,
                 [](FakeCluster& c) {
                   reassign(c, "t", 0, std::vector{4, 5, 6});
                 },
                 [](const FakeCluster& c) {
                   return has_replicas(c, "t", {4, 5, 6});
                 },
                 1});
  all.push_back({"reassignment, a new replica dies", six,
                 [](FakeCluster& c) {
                   reassign(c, "t", 0, std::vector{2, 4});
                 },
                 [](const FakeCluster& c) {
                   return has_replicas(c, "t", {2, 4});
                 },
                 4});
  const auto under_way = [six](FakeCluster& c) {
    six(c);
    c.settle();
    c.kill(6);
    c.settle();
    reassign(c, "t", 0, std::vector{4, 6});
  };
  all.push_back({"reassignment replaced by another", under_way,
                 [](FakeCluster& c) {
                   reassign(c, "t", 0, std::vector{4, 5});
                 },
                 [](const FakeCluster& c) {
                   return has_replicas(c, "t", {4, 5});
                 },
                 1});
  all.push_back({"reassignment cancelled", under_way,
                 [](FakeCluster& c) { reassign(c, "t", 0, std::nullopt); },
                 [](const FakeCluster& c) {
                   return has_replicas(c, "t", {1, 2, 3});
                 },
                 4});
  all.push_back({"replication factor up", six,
                 [](FakeCluster& c) {
                   reassign(c, "t", 0, std::vector{1, 2, 3, 4});
                 },
                 [](const FakeCluster& c) {
                   return has_replicas(c, "t", {1, 2, 3, 4});
                 },
                 1});
  all.push_back({"replication factor down", six, [](FakeCluster& c) { reassign(c, "t", 0, std::vector{2}); },
                 [](const FakeCluster& c) { return has_replicas(c, "t", {2}); }, 2});
  all.push_back(
      {"onBrokerFailure", three, [](FakeCluster& c) { c.kill(1); },
       [](const FakeCluster& c) { return c.image().broker(BrokerId(1))->fenced && leads(c, "t", 2); }, 3});
  all.push_back({"onBrokerStartup",
                 [alone](FakeCluster& c) {
                   alone(c);
                   c.settle();
                   c.kill(1);
                 },
                 [](FakeCluster& c) { c.restart(1); }, [](const FakeCluster& c) { return leads(c, "t", 1); },
                 2});
  all.push_back({"broker restarted before its session ends", three, [](FakeCluster& c) { c.restart(1); },
                 [](const FakeCluster& c) {
                   return c.is_serving(BrokerId(1)) && partition(c, "t", 2)->isr.size() == 3;
                 },
                 2});
  all.push_back({"controlled shutdown", three, [](FakeCluster& c) { c.broker(1).wants_shutdown = true; },
                 [](const FakeCluster& c) {
                   return !c.brokers.at(BrokerId(1)).alive && c.image().broker(BrokerId(1))->fenced &&
                          leads(c, "t", 2);
                 },
                 3});
  const auto imbalanced = [three](FakeCluster& c) {
    three(c);
    c.settle();
    c.kill(1);
    c.settle();
    c.restart(1);
  };
  all.push_back({"preferred election", imbalanced, [](FakeCluster& c) { elect(c, 0); },
                 [](const FakeCluster& c) { return leads(c, "t", 1); }, 3});
  all.push_back({"unclean election",
                 [alone](FakeCluster& c) {
                   alone(c);
                   c.settle();
                   c.kill(2);
                   c.settle();
                   c.kill(1);
                   c.settle();
                   c.restart(2);
                 },
                 [](FakeCluster& c) { elect(c, 1); }, [](const FakeCluster& c) { return leads(c, "u", 2); },
                 2});
  all.push_back({"log directory failure",
                 [](FakeCluster& c) {
                   c.broker(1).dirs = {Uuid{9, 1001}, Uuid{9, 2001}};
                   c.start({1, 2, 3});
                   c.settle();
                   create(c, "t", {{1, 2, 3}});
                   c.settle();
                   RecordBuffer records;
                   const TopicImage& topic = *c.image().topic("t");
                   protocol::PartitionChangeRecord where{.partition_id = 0, .topic_id = topic.id};
                   where.directories = {Uuid{9, 2001}, Uuid{9, 1002}, Uuid{9, 1003}};
                   OwnPlan plan;
                   plan.records.add(where, 2);
                   c.apply(plan);
                 },
                 [](FakeCluster& c) {
                   c.broker(1).offline = {Uuid{9, 2001}};
                 },
                 [](const FakeCluster& c) {
                   return leads(c, "t", 2) && c.image().broker(BrokerId(1))->log_dirs.size() == 1;
                 },
                 3});
  all.push_back({"unregistration",
                 [three](FakeCluster& c) {
                   three(c);
                   c.settle();
                   c.kill(1);
                 },
                 [](FakeCluster& c) { unregister(c, 1); },
                 [](const FakeCluster& c) { return !c.image().broker(BrokerId(1)); }, 3});
  add_of_brokers(all, three);
  add_of_settings(all, three);
  add_unasked(all, alone);
  add_of_quorum_acks(all);
  return all;
}

}  // namespace moldau::test
