// Several whole nodes: they elect who leads, brokers ask the active controller wherever it is, and both survive each other.
#include <gtest/gtest.h>

#include <array>

#include "metadata/topic_names.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/metadata.h"
#include "raft/driver/raft_driver.h"
#include "raft/metadata/metadata_follower.h"
#include "security/tls/test_certificates.h"
#include "sim/clients/blocking_call.h"
#include "sim/cluster/node_process.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

class SeveralNodes : public ::testing::TestWithParam<uint64_t> {
 protected:
  SeveralNodes() : world_({.seed = GetParam()}), client_(world_.add_node("client")) {
    world_.on_log([this](SimNode&, io::Level, std::string_view, std::string_view line) {
      log_.append(line).append("\n");
    });
  }

  // Nodes 1 to `voters` are controllers; with_brokers: brokers as well.
  void controllers(int voters, bool with_brokers) {
    for (int id = 1; id <= voters; ++id)
      voters_ += (voters_.empty() ? "" : ",") + std::to_string(id) + "@" + name(id) + ":9093";
    for (int id = 1; id <= voters; ++id) add(id, true, with_brokers);
  }
  void broker(int id) { add(id, false, true); }
  SimNode& node(int id) { return *nodes_.at(id); }
  NodeProcess& process(int id) { return node(id).process<NodeProcess>(); }
  bool until(const std::function<bool()>& holds, Duration limit = 60s) {
    return world_.run_until(holds, limit);
  }
  bool all_running() {
    for (const auto& [id, node] : nodes_)
      if (!node->running() || !node->process<NodeProcess>().is_running()) return false;
    return true;
  }

  template <class Request>
  std::optional<Reply<typename Request::Response>> call(int id, const Request& request, int16_t version,
                                                        uint16_t port = 9092) {
    return blocking_call(client_, {name(id), port}, request, version, [this](const auto& done) {
      EXPECT_TRUE(until(done, 2min));
      return done();
    });
  }
  ErrorCode create(int at, const std::string& topic, int16_t replicas = 1) {
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 30000;
    auto& wish = request.topics.emplace_back();
    wish.name = topic;
    wish.num_partitions = 3;
    wish.replication_factor = replicas;
    const auto reply = call(at, request, 7);
    return reply ? static_cast<ErrorCode>(reply->message.topics.at(0).error_code)
                 : ErrorCode::kNetworkException;
  }
  bool knows(int id, const std::string& topic) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.emplace().emplace_back().name = topic;
    const auto reply = call(id, request, 12);
    return reply && reply->message.topics.at(0).error_code == 0;
  }
  void expect_known(int id, const std::string& topic) {
    for (int i = 0; i < 100 && !knows(id, topic); ++i) world_.run_for(100ms);
    EXPECT_TRUE(knows(id, topic)) << topic << " at " << id;
  }
  // As node `at` says; none while nobody leads.
  int leader(int at) {
    protocol::DescribeQuorumRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic_name = kClusterMetadataTopic;
    topic.partitions.emplace_back();
    const auto reply = call(at, request, 2);
    if (!reply || reply->message.error_code != 0) return -1;
    return reply->message.topics.at(0).partitions.at(0).leader_id;
  }
  static std::string name(int id) { return "node" + std::to_string(id); }
  // Virtual time from a node's start until it serves.
  Duration time_to_start(int id) {
    const Instant began = world_.now();
    world_.start(node(id));
    EXPECT_TRUE(until([&] { return process(id).is_running(); })) << id;
    return world_.now() - began;
  }
  void stop(int id) {
    node(id).post([this, id] { process(id).stop(); });
    ASSERT_TRUE(until([&] { return process(id).has_stopped(); }));
    world_.crash(node(id), Crash::kProcessKill);
  }
  void run_out_of_descriptors(int id) {
    for (const DiskCall call : {DiskCall::kOpen, DiskCall::kList, DiskCall::kSyncDir})
      node(id).disk().inject({.call = call,
                              .path_part = "__cluster_metadata",
                              .times = kSticky,
                              .error = io::IoError::Kind::kTooMany});
  }
  bool has_snapshot_of_everything(int id) {
    const RaftDriver& raft = *process(id).inside().raft;
    return !raft.snapshots().empty() && raft.snapshots().back().id.offset == raft.next_offset();
  }

  config::Properties more_;  // of nodes that are added afterwards
  std::function<void(const std::string& host, config::Properties&)> adjust_;  // likewise; may be empty
  std::string log_;                                                           // of all nodes
  SimWorld world_;
  SimNode& client_;
  std::map<int, SimNode*> nodes_;

 private:
  void add(int id, bool controller, bool broker) {
    auto properties = single_node_properties(name(id));
    properties["node.id"] = std::to_string(id);
    properties["controller.quorum.voters"] = voters_;
    properties["process.roles"] = !broker ? "controller" : controller ? "broker,controller" : "broker";
    const std::string clients = "PLAINTEXT://" + name(id) + ":9092",
                      others = "CONTROLLER://" + name(id) + ":9093";
    properties["listeners"] = !broker ? others : controller ? clients + "," + others : clients;
    properties["broker.session.timeout.ms"] = "3000";
    properties["broker.heartbeat.interval.ms"] = "500";
    for (const auto& [key, value] : more_) properties[key] = value;
    if (adjust_) adjust_(name(id), properties);
    nodes_[id] = &world_.add_node(name(id),
                                  [properties](io::Runtime& runtime) {
                                    return std::make_unique<NodeProcess>(runtime, properties,
                                                                         "c2V2ZXJhbC1ub2Rlcy0wMQ");
                                  },
                                  {.isolation = kIsolated});
  }

  std::string voters_;
};

TEST_P(SeveralNodes, StartFromNothingAndServeAlike) {
  controllers(3, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  for (int id = 1; id <= 3; ++id) EXPECT_EQ(create(id, "of-" + std::to_string(id)), ErrorCode::kNone);
  for (int id = 1; id <= 3; ++id)
    for (int by = 1; by <= 3; ++by) expect_known(id, "of-" + std::to_string(by));
  EXPECT_EQ(create(2, "of-1"), ErrorCode::kTopicAlreadyExists);
  EXPECT_GE(leader(1), 1);
  EXPECT_EQ(leader(1), leader(3));
}

TEST_P(SeveralNodes, OutliveTheActiveController) {
  controllers(3, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const int first = leader(1), other = first % 3 + 1, third = other % 3 + 1;
  ASSERT_GE(first, 1);
  const auto how = world_.faults().chance(50) ? Crash::kProcessKill : Crash::kPowerLoss;
  // What a client asks meanwhile waits for the next controller; it may have been done by the first.
  world_.after(std::chrono::milliseconds(world_.faults().below(20)), [&] { world_.crash(node(first), how); });
  const ErrorCode meanwhile = create(other, "meanwhile");
  EXPECT_TRUE(meanwhile == ErrorCode::kNone || meanwhile == ErrorCode::kTopicAlreadyExists)
      << error_name(meanwhile);
  ASSERT_TRUE(until([&] { return !node(first).running(); }, 1s));
  expect_known(third, "meanwhile");
  EXPECT_EQ(create(third, "after"), ErrorCode::kNone);
  expect_known(other, "after");
  world_.start(node(first));
  ASSERT_TRUE(until([&] { return all_running(); }));
  expect_known(first, "after");
}

// An answer that is lost makes the broker ask the next controller, which finds the topic there.
TEST_P(SeveralNodes, S3_a_controller_that_is_stopped_answers_what_it_has_done) {
  controllers(3, false);
  broker(10);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const int first = leader(10);
  ASSERT_GE(first, 1);
  const Instant began = world_.now();
  world_.after(50ms, [&] { node(first).post([&] { process(first).stop(); }); });
  for (int n = 0; n < 1000 && !process(first).has_stopped(); ++n)
    ASSERT_EQ(create(10, "t" + std::to_string(n)), ErrorCode::kNone);
  EXPECT_TRUE(process(first).has_stopped());
  EXPECT_EQ(create(10, "after"), ErrorCode::kNone);
  EXPECT_LT(world_.now() - began, 1s) << "the broker doesn't wait for the fetch timeout";
}

TEST_P(SeveralNodes, BrokersApartFromTheirControllers) {
  controllers(3, false);
  broker(10), broker(11);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_EQ(create(10, "a"), ErrorCode::kNone);
  expect_known(11, "a");
  const int active = leader(10);
  ASSERT_TRUE(active >= 1 && active <= 3);
  // The active controller is cut off from all: another takes over, and the brokers find it.
  world_.network().isolate(node(active).host());
  EXPECT_EQ(create(11, "b"), ErrorCode::kNone);
  expect_known(10, "b");
  EXPECT_NE(leader(10), active);
  world_.network().heal_all();
  world_.restart(node(10), Crash::kPowerLoss);
  ASSERT_TRUE(until([&] { return all_running(); }));
  expect_known(10, "a");
  expect_known(10, "b");
}

TEST_P(SeveralNodes, StopOneAfterTheOther) {
  controllers(3, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  for (int id = 1; id <= 3; ++id) {
    node(id).post([&] { process(id).stop(); });
    ASSERT_TRUE(until([&] { return process(id).has_stopped(); })) << id;  // the last one without a quorum
  }
}

TEST_P(SeveralNodes, ServeSoonAfterACleanStop) {
  more_ = {{"broker.session.timeout.ms", "9000"}, {"broker.heartbeat.interval.ms", "2000"}};
  controllers(3, true);
  broker(10);
  ASSERT_TRUE(until([&] { return all_running(); }));
  ASSERT_EQ(create(10, "t"), ErrorCode::kNone);
  for (const int id : {10, 1, 2, 3, leader(10)}) {
    stop(id);
    node(id).disk().remount();
    EXPECT_LT(time_to_start(id), 1500ms) << id;
  }
}

TEST_P(SeveralNodes, ServeSoonAfterTheSessionOfAKilledProcess) {
  more_ = {{"broker.session.timeout.ms", "9000"},
           {"broker.heartbeat.interval.ms", "100"},
           {"broker.crash.detection.enable", "false"}};
  controllers(3, true);
  broker(10);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const int active = leader(10);
  for (const int id : {10, active % 3 + 1, active}) {
    world_.crash(node(id), Crash::kProcessKill);
    node(id).disk().remount();
    EXPECT_LT(time_to_start(id), 9500ms) << id;
  }
}

TEST_P(SeveralNodes, FollowerNamesTheLeaderThatItCannotReach) {
  controllers(3, false);
  broker(10);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const int active = leader(10);
  world_.crash(node(active), Crash::kProcessKill);
  world_.run_for(1s);
  EXPECT_TRUE(log_.contains("from leader " + std::to_string(active) + " at " + name(active) +
                            ":9093: NETWORK_EXCEPTION"))
      << log_;
}

TEST_P(SeveralNodes, ElectionOutlastsALackOfDescriptors) {
  controllers(3, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  const int first = leader(1), other = first % 3 + 1;
  for (int id = 1; id <= 3; ++id) run_out_of_descriptors(id);
  world_.network().isolate(node(first).host());
  world_.run_for(20s);
  ASSERT_TRUE(log_.contains("out of file descriptors"));
  world_.network().heal_all();
  for (int id = 1; id <= 3; ++id) node(id).disk().clear_faults();
  world_.run_for(10s);
  EXPECT_EQ(create(other, "after"), ErrorCode::kNone);
  for (int id = 1; id <= 3; ++id) EXPECT_FALSE(process(id).failure()) << id;
}

TEST_P(SeveralNodes, FailedSnapshotIsRetried) {
  more_ = {{"metadata.log.max.snapshot.interval.ms", "1000"}};
  controllers(1, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  run_out_of_descriptors(1);
  ASSERT_EQ(create(1, "t"), ErrorCode::kNone);
  world_.run_for(5s);
  ASSERT_FALSE(has_snapshot_of_everything(1));
  node(1).disk().clear_faults();
  EXPECT_TRUE(until([&] { return has_snapshot_of_everything(1); }));
}

// The broker's registration and unfencing are committed while the snapshot of the bootstrap records is written.
TEST_P(SeveralNodes, RecordsCommittedDuringASnapshotGetTheNextOne) {
  more_ = {{"metadata.log.max.record.bytes.between.snapshots", "1"}};
  controllers(1, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  EXPECT_TRUE(until([&] { return has_snapshot_of_everything(1); }));
}

INSTANTIATE_TEST_SUITE_P(Seeds, SeveralNodes, ::testing::Range<uint64_t>(1, 11));

// Three nodes with both roles and a broker, with the default session timeout of 9 s and a heartbeat every 2 s.
class CrashDetection : public SeveralNodes {
 protected:
  static constexpr int kBroker = 10;

  void start_cluster() {
    more_["broker.session.timeout.ms"] = "9000";
    more_["broker.heartbeat.interval.ms"] = "2000";
    controllers(3, true);
    broker(kBroker);
    ASSERT_TRUE(until([&] { return all_running(); }));
    ASSERT_EQ(create(kBroker, "t", 3), ErrorCode::kNone);
    world_.run_for(1s);
    log_.clear();
  }
  // Until all other nodes know it.
  Duration time_to_fence(int id) {
    const Instant began = world_.now();
    EXPECT_TRUE(until([&] {
      return std::ranges::all_of(nodes_, [&](const auto& other) {
        return other.first == id ||
               process(other.first).inside().follower->replay().image().broker(BrokerId(id))->fenced;
      });
    })) << id;
    return world_.now() - began;
  }
  void expect_whole_timeout(int id) {
    EXPECT_GT(time_to_fence(id), 6900ms);
    EXPECT_FALSE(log_.contains("crashed")) << log_;
  }
  void expect_no_fencing() {
    world_.run_for(12s);
    EXPECT_FALSE(log_.contains("fenced")) << log_;
    EXPECT_FALSE(log_.contains("elected a new leader")) << log_;
  }
};

TEST_P(CrashDetection, KilledNodeIsFencedWithinASecondAndRegistersAtOnce) {
  start_cluster();
  const int active = leader(kBroker);
  for (const int id : {kBroker, active % 3 + 1, active, kBroker}) {
    log_.clear();
    world_.crash(node(id), Crash::kProcessKill);
    EXPECT_LT(time_to_fence(id), 1s) << id;
    EXPECT_TRUE(log_.contains("cause: broker " + std::to_string(id) + " crashed")) << log_;
    EXPECT_LT(time_to_start(id), 1500ms) << id;
    world_.run_for(500ms);
  }
}

TEST_P(CrashDetection, NodeThatRestartsBeforeTheProbeRegistersAtOnce) {
  start_cluster();
  for (const int id : {kBroker, leader(kBroker)}) {
    world_.crash(node(id), Crash::kProcessKill);
    node(id).disk().remount();
    EXPECT_LT(time_to_start(id), 3s) << id << log_;
  }
}

TEST_P(CrashDetection, KeyTurnsItOff) {
  more_["broker.crash.detection.enable"] = "false";
  start_cluster();
  world_.crash(node(kBroker), Crash::kProcessKill);
  expect_whole_timeout(kBroker);
}

TEST_P(CrashDetection, PartitionedBrokerGetsTheWholeTimeout) {
  start_cluster();
  for (int id = 1; id <= 3; ++id) world_.network().drop_connections(node(kBroker).host(), node(id).host());
  world_.network().isolate(node(kBroker).host());
  expect_whole_timeout(kBroker);
}

TEST_P(CrashDetection, PausedBrokerGetsTheWholeTimeout) {
  start_cluster();
  world_.pause(node(kBroker), 20s);
  for (int id = 1; id <= 3; ++id) world_.network().drop_connections(node(kBroker).host(), node(id).host());
  expect_whole_timeout(kBroker);
}

TEST_P(CrashDetection, FlappingLinksFenceNoBroker) {
  start_cluster();
  for (int round = 0; round < 30; ++round) {
    const int one = node(round % 2 == 0 ? kBroker : 1 + round % 3).host();
    for (const auto& [id, other] : nodes_) {
      if (other->host() == one) continue;
      world_.network().drop_connections(one, other->host());
      if (world_.faults().chance(30)) world_.network().clog(other->host(), one, 200ms);
    }
    world_.run_for(from_ms(static_cast<int64_t>(world_.faults().below(1500))));
  }
  expect_no_fencing();
}

// The advertised port of broker 12 always refuses connections, as a container's port mapping may.
TEST_P(CrashDetection, RestartingControllersFenceNoBroker) {
  more_ = {{"broker.session.timeout.ms", "9000"}, {"broker.heartbeat.interval.ms", "2000"}};
  adjust_ = [](const std::string& host, config::Properties& properties) {
    if (host == "node12") properties["advertised.listeners"] = "PLAINTEXT://node12:19092";
  };
  controllers(3, false);
  for (const int id : {10, 11, 12}) broker(id);
  ASSERT_TRUE(until([&] { return all_running(); }));
  ASSERT_EQ(create(10, "t"), ErrorCode::kNone);
  world_.run_for(1s);
  log_.clear();
  for (int round = 0; round < 6; ++round) {
    const int active = leader(10);
    ASSERT_GE(active, 1);
    if (round % 2 == 0)
      world_.crash(node(active), Crash::kProcessKill);
    else
      stop(active);
    world_.run_for(from_ms(static_cast<int64_t>(world_.faults().below(500))));
    time_to_start(active);
    for (int id = 1; id <= 3; ++id) world_.network().drop_connections(node(12).host(), node(id).host());
    world_.run_for(1s);
  }
  expect_no_fencing();
}

// The broker lives, but its port refuses connections, as behind a new firewall rule.
TEST_P(CrashDetection, LiveBrokerIsFencedByMistakeOnlyOnce) {
  start_cluster();
  const int host = node(kBroker).host(), controller = node(leader(kBroker)).host();
  world_.network().stop_listening(host, 9092);
  world_.network().drop_connections(host, controller);
  ASSERT_TRUE(until([&] { return log_.contains("unfenced broker 10"); })) << log_;
  EXPECT_TRUE(log_.contains("broker 10 was taken for crashed but is alive")) << log_;
  log_.clear();
  for (int round = 0; round < 3; ++round) {
    world_.run_for(3s);
    world_.network().drop_connections(host, controller);
  }
  expect_no_fencing();
}

INSTANTIATE_TEST_SUITE_P(Seeds, CrashDetection, ::testing::Range<uint64_t>(1, 3));

// One key at each end of its range, in a quorum of three.
class QuorumKeyExtremes : public SeveralNodes {};

TEST_P(QuorumKeyExtremes, ClusterStartsAndIdlesWithoutSpinning) {
  const std::string int_min = "-2147483648", int_max = "2147483647";
  const std::string long_min = "-9223372036854775808", long_max = "9223372036854775807";
  const std::array<std::string, 3> keys[] = {{"controller.quorum.election.timeout.ms", "0", int_max},
                                             {"controller.quorum.election.backoff.max.ms", "0", int_max},
                                             {"controller.quorum.fetch.timeout.ms", "0", int_max},
                                             {"controller.quorum.request.timeout.ms", "0", int_max},
                                             {"controller.quorum.retry.backoff.ms", "0", int_max},
                                             {"controller.quorum.fetch.max.bytes", "1", int_max},
                                             {"metadata.log.max.snapshot.interval.ms", "1", long_max},
                                             {"metadata.log.segment.ms", long_min, long_max},
                                             {"metadata.max.retention.ms", "0", long_max},
                                             {"broker.heartbeat.interval.ms", int_min, int_max},
                                             {"leader.imbalance.check.interval.seconds", "1", long_max},
                                             {"unclean.leader.election.interval.ms", "1", long_max}};
  const auto& key = keys[GetParam() / 2];
  SCOPED_TRACE(key[0]);
  more_[key[0]] = key[1 + GetParam() % 2];
  controllers(3, true);
  ASSERT_TRUE(until([&] { return all_running(); }));
  int64_t events = 0;
  const Instant end = world_.now() + 1s;
  until([&] { return ++events > 20'000 || world_.now() >= end; }, 1s);
  EXPECT_LE(events, 20'000);
  for (int id = 1; id <= 3; ++id) EXPECT_FALSE(process(id).failure()) << id;
}

INSTANTIATE_TEST_SUITE_P(Keys, QuorumKeyExtremes, ::testing::Range<uint64_t>(0, 24));

// Nodes reach each other only over TLS, with client certificates. The test's client keeps its plain text listener.
class NodesOverTls : public SeveralNodes {
 protected:
  NodesOverTls() {
    adjust_ = [this](const std::string& host, config::Properties& properties) {
      properties.merge(authority_.stores(host, host == "node5" ? "elsewhere" : host));
      properties["ssl.client.auth"] = "required";
      properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,INTERNAL:SSL";
      properties["listeners"] += ",INTERNAL://" + host + ":9094";
      properties["inter.broker.listener.name"] = "INTERNAL";
      properties["replica.lag.time.max.ms"] = "2000";
    };
  }

  bool all_in_sync(int at, size_t replicas) {
    protocol::MetadataRequest request;
    request.topics.emplace().emplace_back().name = "orders";
    request.allow_auto_topic_creation = false;
    for (int i = 0; i < 100; ++i, world_.run_for(200ms)) {
      const auto reply = call(at, request, 12);
      if (!reply || reply->message.topics.at(0).error_code != 0) continue;
      if (std::ranges::all_of(reply->message.topics.at(0).partitions,
                              [&](const auto& partition) { return partition.isr_nodes.size() == replicas; }))
        return true;
    }
    return false;
  }

  const tls::test::Authority authority_;
};

TEST_P(NodesOverTls, ElectForwardAndReplicateAcrossACrash) {
  controllers(3, true);
  broker(4);
  ASSERT_TRUE(until([&] { return all_running(); })) << log_;
  ASSERT_EQ(create(4, "orders", 4), ErrorCode::kNone);
  const int crashed = leader(4);
  ASSERT_GT(crashed, 0);
  world_.crash(node(crashed), Crash::kPowerLoss);
  ASSERT_TRUE(all_in_sync(4, 3)) << log_;
  time_to_start(crashed);
  EXPECT_TRUE(all_in_sync(4, 4)) << log_;  // it had to fetch from the leaders
}

TEST_P(NodesOverTls, CrashProbesLeaveNoWarnings) {
  controllers(3, true);
  ASSERT_TRUE(until([&] { return all_running(); })) << log_;
  world_.run_for(1s);
  const int crashed = leader(1);
  ASSERT_GT(crashed, 0);
  world_.crash(node(crashed), Crash::kProcessKill);
  EXPECT_TRUE(until([&] { return log_.contains("has crashed and will be fenced"); }, 2s)) << log_;
  EXPECT_FALSE(log_.contains("on listener INTERNAL")) << log_;
}

TEST_P(NodesOverTls, ANodeDoesNotFetchFromACertificateOfAnotherHost) {
  controllers(1, true);
  broker(5);
  ASSERT_TRUE(until([&] { return all_running(); })) << log_;
  ASSERT_EQ(create(1, "orders", 2), ErrorCode::kNone);
  EXPECT_TRUE(until([&] { return log_.contains("certificate is not valid for node5"); })) << log_;
}

INSTANTIATE_TEST_SUITE_P(Seeds, NodesOverTls, ::testing::Range<uint64_t>(1, 4));

}  // namespace
}  // namespace moldau::sim
