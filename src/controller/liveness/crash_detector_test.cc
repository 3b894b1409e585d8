#include "controller/liveness/crash_detector.h"

#include <gtest/gtest.h>

#include <functional>

namespace moldau {
namespace {

using namespace std::chrono_literals;

class CrashDetectorTest : public ::testing::Test {
 protected:
  using Address = CrashDetector::Address;
  using Probe = CrashDetector::Probe;
  using ProbeResult = CrashDetector::ProbeResult;
  using Ids = std::vector<int>;

  static ProbeResult accepts(const Probe& probe) { return {probe.to, false}; }
  static ProbeResult refuses(const Probe& /*probe*/) { return {std::nullopt, true}; }
  static ProbeResult times_out(const Probe& /*probe*/) { return {std::nullopt, false}; }

  static std::string host(int id) { return "host" + std::to_string(id); }
  static BrokerRegistration registration(int id, int64_t epoch = 10) {
    BrokerRegistration broker;
    broker.id = BrokerId(id);
    broker.epoch = BrokerEpoch(epoch);
    broker.incarnation = Uuid{1, 1};
    broker.listeners = {{"INTERNAL", host(id), 9092, 0}};
    broker.log_dirs = {Uuid{1, 1000}};
    broker.fenced = false;
    return broker;
  }
  void add(const BrokerRegistration& broker) { detector_.on_broker(broker.id, &broker, now_); }
  bool heartbeat(int id, uint16_t port = 40000, int64_t epoch = 10) {
    return detector_.on_heartbeat(BrokerId(id), BrokerEpoch(epoch), {host(id), port});
  }
  void close(int id, uint16_t port = 40000) { detector_.on_connection_closed({host(id), port}, now_); }
  void add_running(int id) {
    add(registration(id));
    run(0s, accepts);
    heartbeat(id);
    probed_.clear();
  }
  // Responds to all probes for so long, and returns the brokers that are reported as crashed.
  Ids run(Duration time, const std::function<ProbeResult(const Probe&)>& respond) {
    const Instant end = now_ + time;
    Ids crashed;
    for (auto next = detector_.next_probe_time(); next && *next <= end; next = detector_.next_probe_time()) {
      now_ = std::max(now_, *next);
      const std::vector<Probe> probes = detector_.take_due_probes(now_);
      EXPECT_LE(probes.size(), CrashDetector::kMaxProbes);
      for (const Probe& probe : probes) {
        probed_.push_back(probe.to.host);
        if (detector_.on_probe_result(probe, respond(probe), now_)) crashed.push_back(probe.broker.value);
      }
    }
    now_ = end;
    return crashed;
  }

  Instant now_{100s};
  CrashDetector detector_{{.self = BrokerId(0), .preferred_listener = "INTERNAL", .session_timeout = 9s}};
  std::vector<std::string> probed_;
};

TEST_F(CrashDetectorTest, ClosedConnectionAndRefusalsAreACrash) {
  add_running(1);
  EXPECT_FALSE(detector_.next_probe_time());
  close(1);
  EXPECT_EQ(run(0s, refuses), Ids{1});
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, ListenerMayCloseAfterTheConnection) {
  add_running(1);
  close(1);
  EXPECT_EQ(run(0s, accepts), Ids{});
  EXPECT_EQ(run(20ms, refuses), Ids{1});
}

TEST_F(CrashDetectorTest, TimeoutsAndSingleRefusalsAreNoCrash) {
  add_running(1);
  close(1);
  EXPECT_EQ(run(9s, times_out), Ids{});
  int count = 0;
  EXPECT_EQ(run(9s, [&](const Probe& p) { return ++count % 2 == 0 ? accepts(p) : refuses(p); }), Ids{});
  BrokerRegistration fenced = registration(1);
  fenced.fenced = true;
  add(fenced);
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, AddressThatNeverAcceptedIsNotTrusted) {
  add(registration(1));
  heartbeat(1);
  close(1);
  EXPECT_EQ(run(1h, refuses), Ids{});
  EXPECT_EQ(probed_.size(), 12U);
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, TriesThePreferredListenerFirstAndSkipsLoopback) {
  BrokerRegistration broker = registration(1);
  broker.listeners = {{"LOCAL", "localhost", 1, 0}, {"PUBLIC", "public", 2, 0}, {"INTERNAL", "inside", 3, 0}};
  add(broker);
  run(1h, [](const Probe& p) {
    return p.to.host == "public" ? ProbeResult{Address{"192.0.2.1", 2}, false} : refuses(p);
  });
  heartbeat(1);
  close(1);
  run(0s, accepts);
  EXPECT_EQ(probed_,
            (std::vector<std::string>{"inside", "inside", "inside", "inside", "public", "192.0.2.1"}));
}

TEST_F(CrashDetectorTest, OwnBrokerIsNotProbed) {
  add(registration(0));
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, HeartbeatOvertakesTheProbe) {
  add_running(1);
  close(1);
  detector_.on_probe_result(detector_.take_due_probes(now_).at(0), {std::nullopt, true}, now_);
  const Probe second = detector_.take_due_probes(now_).at(0);
  heartbeat(1, 40001);
  EXPECT_FALSE(detector_.on_probe_result(second, refuses(second), now_));
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, OnlyTheLatestHeartbeatConnectionCounts) {
  add_running(1);
  heartbeat(1, 40001);
  close(1, 40000);
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, DisprovedCrashIsNotReportedAgainInThatEpoch) {
  add_running(1);
  close(1);
  ASSERT_EQ(run(0s, refuses), Ids{1});
  EXPECT_TRUE(heartbeat(1));
  EXPECT_FALSE(heartbeat(1));
  close(1);
  detector_.on_activated(now_);
  EXPECT_EQ(run(1h, refuses), Ids{});

  add(registration(1, 20));
  run(0s, accepts);
  heartbeat(1, 40000, 20);
  close(1);
  EXPECT_EQ(run(0s, refuses), Ids{1});
}

TEST_F(CrashDetectorTest, NewEpochInheritsNoTrustAndNoProbe) {
  add_running(1);
  close(1);
  const Probe old = detector_.take_due_probes(now_).at(0);
  heartbeat(1, 40001, 20);
  add(registration(1, 10));  // the image is behind
  EXPECT_FALSE(detector_.on_probe_result(old, accepts(old), now_));
  add(registration(1, 20));
  close(1, 40001);
  EXPECT_EQ(run(1h, refuses), Ids{});
}

TEST_F(CrashDetectorTest, FailoverChecksThePreviousLeaderFirstAndSilentBrokersLater) {
  detector_.on_leader_change(BrokerId(7));
  for (int id = 1; id <= 1000; ++id) add(registration(id));
  run(0s, accepts);
  detector_.on_leader_change(kNoBroker);
  detector_.on_leader_change(BrokerId(0));
  detector_.on_activated(now_);
  probed_.clear();
  EXPECT_EQ(run(4s, refuses), Ids{7});
  for (int id = 1; id <= 1000; ++id)
    if (id != 7 && id != 500) heartbeat(id);
  EXPECT_EQ(run(1s, refuses), Ids{500});
  EXPECT_EQ(probed_.size(), 4U);
}

TEST_F(CrashDetectorTest, StandbyChecksNoBroker) {
  add_running(1);
  add_running(2);
  close(1);
  detector_.on_leader_change(BrokerId(7));
  close(2);
  EXPECT_FALSE(detector_.next_probe_time());
}

TEST_F(CrashDetectorTest, HangingLearningProbesAreBoundedAndDelayNoCheck) {
  add_running(1);
  for (int id = 2; id <= 1000; ++id) add(registration(id));
  EXPECT_EQ(detector_.take_due_probes(now_).size(), CrashDetector::kMaxProbes);
  EXPECT_FALSE(detector_.next_probe_time());
  close(1);
  EXPECT_EQ(run(0s, refuses), Ids{1});
}

TEST_F(CrashDetectorTest, OnlyTheSuccessorOfASuspectReplacesIt) {
  add_running(1);
  BrokerRegistration registered = registration(1);
  registered.log_dirs.push_back(Uuid{1, 1002});
  protocol::BrokerRegistrationRequest successor;
  successor.incarnation_id = Uuid{2, 2};
  successor.previous_broker_epoch = -1;
  successor.listeners.push_back({.name = "INTERNAL", .host = "host1", .port = 9092});
  successor.log_dirs = {registered.log_dirs[1], registered.log_dirs[0]};  // Kafka's snapshots sort them
  const auto replaces = [&](const protocol::BrokerRegistrationRequest& request, int from = 1) {
    return detector_.on_registration_request(registered, request, {host(from), 40001}, now_);
  };
  EXPECT_FALSE(replaces(successor)) << "the heartbeat connection is open";
  close(1);
  EXPECT_FALSE(replaces(successor, 2)) << "a clone on another host";
  auto other = successor;
  other.listeners[0].port = 9093;
  EXPECT_FALSE(replaces(other));
  other = successor;
  other.log_dirs[0] = Uuid{1, 1001};
  EXPECT_FALSE(replaces(other));
  other = successor;
  other.incarnation_id = registered.incarnation;
  EXPECT_FALSE(replaces(other));
  EXPECT_TRUE(replaces(successor));
}

}  // namespace
}  // namespace moldau
