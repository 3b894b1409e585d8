#include "net/peers/peers.h"

#include <gtest/gtest.h>

#include <set>

#include "net/peers/testdata/scripted_node.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/broker_heartbeat.h"
#include "sim/sim_world.h"

namespace moldau::net {
namespace {

using namespace std::chrono_literals;
using protocol::AllocateProducerIdsRequest;
using protocol::AllocateProducerIdsResponse;
using protocol::BrokerHeartbeatRequest;

// What the number that was asked comes back as.
void echo(const Asked& asked) {
  AllocateProducerIdsResponse response;
  response.producer_id_start = asked.decode<AllocateProducerIdsRequest>().broker_epoch;
  asked.reply(response);
}

struct SimScripted : sim::Process, ScriptedNode {
  SimScripted(io::Runtime& runtime, Script& script) : ScriptedNode(runtime, script, {"", 9093}) {}
};

// A peer on one machine, and what it talks to on another.
class PeersTest : public ::testing::Test {
 protected:
  explicit PeersTest(uint64_t seed = 1) : world_({.seed = seed}) {
    script_.serves = {{protocol::AllocateProducerIdsRequest::kApiKey, {0, 0}},
                      {protocol::BrokerHeartbeatRequest::kApiKey, {0, 0}}};
    script_.on_asked = echo;
    server_ = &world_.add_node(
        "server", [this](io::Runtime& runtime) { return std::make_unique<SimScripted>(runtime, script_); });
    client_ = &world_.add_node("client");
  }
  ~PeersTest() override {
    on_client([this] { peer_.reset(); });
  }

  void on_client(io::Task task) {
    auto done = std::make_shared<bool>(false);
    client_->post([task = std::move(task), done]() mutable {
      task();
      *done = true;
    });
    ASSERT_TRUE(world_.run_until([done] { return *done; }, 1min));
  }
  void open(ports::PeerOptions options = {.client_id = "test"}, const std::string& host = "server") {
    peers_ = std::make_unique<Peers>(client_->runtime(), "1.0");
    on_client([&] { peer_ = peers_->open(*client_->runtime().lanes()[0], {host, 9093}, options); });
  }

  struct Outcome {
    ErrorCode code = ErrorCode::kNone;
    int64_t number = -1;  // that came back
    Instant at;
  };
  // Asks now, from the client's lane; the outcome stands in outcomes_[number].
  void ask(int64_t number, Duration timeout = 5s) {
    AllocateProducerIdsRequest request;
    request.broker_epoch = number;
    ports::ask<AllocateProducerIdsRequest>(
        *peer_, {request, {}, {}}, timeout,
        [this, number](Result<ports::Replied<AllocateProducerIdsResponse>> reply) {
          EXPECT_FALSE(answered_inside_) << number;
          Outcome outcome;
          if (reply)
            outcome.number = reply->message.producer_id_start;
          else
            outcome.code = reply.error().code;
          outcome.at = world_.now();
          EXPECT_TRUE(outcomes_.emplace(number, outcome).second) << "answered twice";
          order_.push_back(number);
          if (on_outcome_) on_outcome_(number);
        });
  }
  void ask_from_outside(int64_t number, Duration timeout = 5s) {
    on_client([this, number, timeout] {
      answered_inside_ = true;  // until the call has returned
      ask(number, timeout);
      answered_inside_ = false;
    });
  }
  bool wait_for(int64_t number, Duration limit = 1min) {
    return world_.run_until([&] { return outcomes_.contains(number); }, limit);
  }
  Outcome outcome_of(int64_t number, Duration timeout = 5s) {
    ask_from_outside(number, timeout);
    EXPECT_TRUE(wait_for(number)) << number;
    return outcomes_[number];
  }
  void expect_echo(int64_t number) {
    const Outcome outcome = outcome_of(number);
    EXPECT_EQ(outcome.code, ErrorCode::kNone);
    EXPECT_EQ(outcome.number, number);
  }
  void expect_failure(int64_t number, ErrorCode code, Duration timeout = 5s) {
    EXPECT_EQ(outcome_of(number, timeout).code, code) << number;
  }

  Script script_;
  sim::SimWorld world_;
  sim::SimNode* server_;
  sim::SimNode* client_;
  std::unique_ptr<Peers> peers_;
  std::unique_ptr<ports::Peer> peer_;
  bool answered_inside_ = false;
  std::map<int64_t, Outcome> outcomes_;
  std::vector<int64_t> order_;
  std::set<int64_t> asked_;
  std::function<void(int64_t)> on_outcome_;
};

// ---- versions

TEST_F(PeersTest, ServedVersionsAreAskedOncePerConnection) {
  open();
  expect_echo(1);
  expect_echo(2);
  EXPECT_EQ(script_.api_versions_asked, std::vector<int16_t>{4});
  EXPECT_EQ(script_.connections, 1);
}

TEST_F(PeersTest, AnOlderNodeIsAskedForItsVersionsAgain) {
  script_.newest_api_versions = 2;
  open();
  expect_echo(1);
  EXPECT_EQ(script_.api_versions_asked, (std::vector<int16_t>{4, 2}));
}

TEST_F(PeersTest, TheNewestCommonVersionIsSpoken) {
  std::vector<int16_t> versions;
  script_.serves[protocol::BrokerHeartbeatRequest::kApiKey] = {0, 1};
  script_.on_asked = [&](const Asked& asked) {
    versions.push_back(asked.version);
    asked.reply(protocol::BrokerHeartbeatResponse{});
  };
  open();
  int answers = 0;
  on_client([&] {
    for (const protocol::VersionRange ours :
         {BrokerHeartbeatRequest::kVersions, protocol::VersionRange{0, 0}})
      ports::ask<BrokerHeartbeatRequest>(
          *peer_, {}, 5s, [&](auto reply) { answers += reply ? 1 : 0; }, ours);
  });
  EXPECT_TRUE(world_.run_until([&] { return answers == 2; }, 10s));
  EXPECT_EQ(versions, (std::vector<int16_t>{1, 0}));
}

TEST_F(PeersTest, ARequestThatTheOtherEndDoesNotServeIsRefusedAndTheOthersGoOn) {
  script_.serves = {{protocol::AllocateProducerIdsRequest::kApiKey, {0, 0}}};
  open();
  std::optional<Error> refused;
  on_client([&] {
    ports::ask<BrokerHeartbeatRequest>(*peer_, {}, 5s, [&](auto reply) { refused = reply.error(); });
    ask(1);
  });
  ASSERT_TRUE(wait_for(1));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(refused->message, "server:9093 does not support BrokerHeartbeat requests.");
  EXPECT_EQ(outcomes_[1].number, 1);
  EXPECT_EQ(script_.connections, 1);
}

// ---- order, and lost connections

TEST_F(PeersTest, RequestsAreSentAndAnsweredInTheOrderOfTheCalls) {
  open();
  on_client([&] {
    for (int64_t i = 0; i < 300; ++i) ask(i);
  });
  ASSERT_TRUE(wait_for(299));
  std::vector<int64_t> expected;
  for (int64_t i = 0; i < 300; ++i) expected.push_back(i);
  EXPECT_EQ(order_, expected);
}

TEST_F(PeersTest, WhereNobodyListensBackOffGrowsAndThenTheNodeIsFound) {
  world_.crash(*server_, sim::Crash::kProcessKill);
  open({.client_id = "test", .reconnect_backoff = 50ms, .reconnect_backoff_max = 400ms});
  std::vector<Duration> pauses;
  Instant last = world_.now();
  for (int64_t i = 0; i < 8; ++i) {
    expect_failure(i, ErrorCode::kNetworkException);
    pauses.push_back(world_.now() - last);
    last = world_.now();
  }
  const Duration typical[] = {0ms, 50ms, 100ms, 200ms, 400ms, 400ms, 400ms, 400ms};
  for (size_t i = 1; i < 8; ++i) {
    EXPECT_GE(pauses[i], typical[i] * 8 / 10) << i;
    EXPECT_LE(pauses[i], typical[i] * 12 / 10 + 20ms) << i;
  }
  world_.start(*server_);
  expect_echo(100);
}

TEST_F(PeersTest, ASlowAnswerEndsItsConnectionAndIsTakenForNoOther) {
  std::vector<Asked> held;
  script_.on_asked = [&](Asked asked) { held.push_back(std::move(asked)); };
  open();
  on_client([&] {
    ask(1, 300ms);
    ask(2, 10s);
  });
  ASSERT_TRUE(wait_for(2));
  EXPECT_EQ(outcomes_[1].code, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(outcomes_[2].code, ErrorCode::kNetworkException);
  EXPECT_LT(outcomes_[2].at - outcomes_[1].at, 10ms);
  script_.on_asked = echo;
  server_->post([&] {
    for (const Asked& asked : held) echo(asked);
  });
  expect_echo(3);
  EXPECT_EQ(script_.connections, 2);
}

TEST_F(PeersTest, AnswersThatGetLost) {
  open();
  expect_echo(1);
  world_.network().cut(server_->host(), client_->host());
  expect_failure(2, ErrorCode::kRequestTimedOut, 500ms);
  // Another attempt is under way, whose answer doesn't come either.
  expect_failure(3, ErrorCode::kRequestTimedOut, 500ms);
  world_.network().heal_all();
  EXPECT_TRUE(world_.run_until(
      [&, next = int64_t{4}]() mutable {
        if (outcomes_.contains(next)) {
          if (outcomes_[next].code == ErrorCode::kNone) return true;
          ++next;
        }
        if (!asked_.contains(next)) {
          asked_.insert(next);
          client_->post([this, next] { ask(next, 1s); });
        }
        return false;
      },
      1min));
}

TEST_F(PeersTest, ANodeThatLostPowerAndIsBackAtTheSameAddress) {
  open();
  expect_echo(1);
  world_.crash(*server_, sim::Crash::kPowerLoss);
  world_.start(*server_);
  // The connection is half open: who sends on it learns that nobody knows it any more.
  const Outcome lost = outcome_of(2, 2s);
  EXPECT_NE(lost.code, ErrorCode::kNone);
  expect_echo(3);
}

TEST_F(PeersTest, AKilledNodeFailsWhatWaitsAtOnce) {
  script_.on_asked = [](const Asked&) {};
  open();
  ask_from_outside(1, 1min);
  world_.run_for(100ms);
  const Instant before = world_.now();
  world_.crash(*server_, sim::Crash::kProcessKill);
  ASSERT_TRUE(wait_for(1));
  EXPECT_EQ(outcomes_[1].code, ErrorCode::kNetworkException);
  EXPECT_LT(world_.now() - before, 1s);
}

TEST_F(PeersTest, AnIdleConnectionThatWasClosedIsNoFailure) {
  open();
  expect_echo(1);
  server_->post([&] { server_->process<SimScripted>().hang_up(); });
  world_.run_for(1s);
  expect_echo(2);
  EXPECT_EQ(script_.connections, 2);
}

// ---- an other end that behaves badly

TEST_F(PeersTest, AnAnswerToSomethingElseEndsTheConnection) {
  script_.on_asked = [](Asked asked) {
    asked.correlation_id += 1;
    echo(asked);
  };
  open();
  expect_failure(1, ErrorCode::kNetworkException);
  script_.on_asked = echo;
  expect_echo(2);
}

TEST_F(PeersTest, AnAnswerThatIsTooLongEndsTheConnection) {
  script_.on_asked = [](const Asked& asked) { asked.from->write(std::string("\x00\x01\x00\x01", 4)); };
  open({.client_id = "test", .longest_answer = 1 << 16});
  expect_failure(1, ErrorCode::kNetworkException);
}

TEST_F(PeersTest, AnAnswerThatCannotBeDecodedIsCorrupt) {
  script_.on_asked = [](const Asked& asked) {
    std::string frame(9, '\0');  // a correlation id, no tagged fields, and no body
    frame[3] = 5;
    for (int i = 0; i < 4; ++i) frame[4 + i] = static_cast<char>(asked.correlation_id >> (24 - 8 * i));
    asked.from->write(frame);
  };
  open();
  expect_failure(1, ErrorCode::kCorruptMessage);
}

TEST_F(PeersTest, WhoAcceptsAndSaysNothingIsGivenUp) {
  script_.mute = true;
  open({.client_id = "test", .setup_timeout = 700ms});
  ask_from_outside(1, 1min);
  ASSERT_TRUE(wait_for(1, 2s));
  EXPECT_EQ(outcomes_[1].code, ErrorCode::kNetworkException);
  script_.mute = false;
  expect_echo(2);
}

TEST_F(PeersTest, AHostThatCannotBeReachedIsGivenUp) {
  world_.network().isolate(server_->host());
  open({.client_id = "test", .setup_timeout = 700ms});
  ask_from_outside(1, 200ms);
  ask_from_outside(2, 1min);
  ASSERT_TRUE(wait_for(2, 2s));
  EXPECT_EQ(outcomes_[1].code, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(outcomes_[2].code, ErrorCode::kNetworkException);
  EXPECT_LT(outcomes_[1].at, outcomes_[2].at);
}

// ---- callbacks

TEST_F(PeersTest, APeerMayBeDestroyedInsideAnAnswer) {
  open();
  on_outcome_ = [this](int64_t) { peer_.reset(); };
  on_client([&] {
    for (int64_t i = 0; i < 10; ++i) ask(i);
  });
  ASSERT_TRUE(wait_for(0));
  world_.run_for(10s);
  EXPECT_EQ(outcomes_.size(), 1u);
}

TEST_F(PeersTest, APeerMayBeDestroyedInsideAFailure) {
  world_.crash(*server_, sim::Crash::kProcessKill);
  open();
  on_outcome_ = [this](int64_t) { peer_.reset(); };
  on_client([&] {
    for (int64_t i = 0; i < 10; ++i) ask(i);
  });
  ASSERT_TRUE(wait_for(0));
  world_.run_for(10s);
  EXPECT_EQ(outcomes_.size(), 1u);
}

TEST_F(PeersTest, AFailureMayAskAgain) {
  world_.crash(*server_, sim::Crash::kProcessKill);
  open();
  on_outcome_ = [this](int64_t number) {
    if (outcomes_[number].code != ErrorCode::kNone) ask(number + 1);
  };
  ask_from_outside(1);
  ASSERT_TRUE(wait_for(5));
  world_.start(*server_);
  ASSERT_TRUE(world_.run_until([&] { return outcomes_.rbegin()->second.code == ErrorCode::kNone; }, 1min));
}

TEST_F(PeersTest, AnotherAddress) {
  Script other = script_;
  int asked = 0;
  other.on_asked = [&](const Asked& request) {
    ++asked;
    echo(request);
  };
  world_.add_node("other",
                  [&](io::Runtime& runtime) { return std::make_unique<SimScripted>(runtime, other); });
  script_.on_asked = [](const Asked&) {};
  open();
  ask_from_outside(1, 1min);
  world_.run_for(100ms);
  on_client([&] {
    answered_inside_ = true;
    peer_->move_to({"other", 9093});
    answered_inside_ = false;
    ask(2);
  });
  ASSERT_TRUE(wait_for(2));
  EXPECT_EQ(outcomes_[1].code, ErrorCode::kNetworkException);
  EXPECT_EQ(outcomes_[2].number, 2);
  EXPECT_EQ(asked, 1);
  EXPECT_EQ(peer_->at(), (io::Endpoint{"other", 9093}));
}

// ---- everything at once

class PeersUnderFaults : public PeersTest, public ::testing::WithParamInterface<uint64_t> {
 protected:
  PeersUnderFaults() : PeersTest(GetParam()) {}
};

TEST_P(PeersUnderFaults, EachRequestIsAnsweredOnceInTimeAndWithItsOwnAnswer) {
  sim::Prng& dice = world_.faults();
  std::map<int64_t, Instant> deadlines;
  script_.on_asked = [&](const Asked& asked) {
    if (dice.chance(70)) return echo(asked);
    if (dice.chance(20)) return;
    if (dice.chance(20)) return asked.from->hang_up();
    echo(asked);
  };
  open({.client_id = "test", .setup_timeout = 2s});
  int64_t next = 0;
  for (int round = 0; round < 60; ++round) {
    const auto count = static_cast<int64_t>(dice.below(8));
    on_client([&] {
      for (int64_t i = 0; i < count; ++i, ++next) {
        const Duration timeout = std::chrono::milliseconds(50 + dice.below(2000));
        deadlines[next] = world_.now() + timeout;
        ask(next, timeout);
      }
    });
    switch (dice.below(8)) {
      case 0: world_.network().cut(server_->host(), client_->host()); break;
      case 1: world_.network().cut(client_->host(), server_->host()); break;
      case 2:
        world_.restart(*server_, dice.chance(50) ? sim::Crash::kPowerLoss : sim::Crash::kProcessKill);
        break;
      case 3: world_.network().drop_connections(client_->host(), server_->host()); break;
      default: world_.network().heal_all();
    }
    world_.run_for(std::chrono::milliseconds(dice.below(300)));
  }
  world_.network().heal_all();
  ASSERT_TRUE(world_.run_until([&] { return static_cast<int64_t>(outcomes_.size()) == next; }, 10s));
  size_t answers = 0;
  for (const auto& [number, outcome] : outcomes_) {
    answers += outcome.code == ErrorCode::kNone;
    EXPECT_TRUE(outcome.code != ErrorCode::kNone || outcome.number == number) << number;
    EXPECT_LE(outcome.at, deadlines[number] + 100ms) << number;
  }
  EXPECT_GT(answers, 0u);
  EXPECT_LT(answers, outcomes_.size());
  script_.on_asked = echo;
  EXPECT_TRUE(world_.run_until(
      [&] {
        if (static_cast<int64_t>(outcomes_.size()) < next) return false;
        if (outcomes_[next - 1].code == ErrorCode::kNone) return true;
        client_->post([this, number = next] { ask(number, 1s); });
        ++next;
        return false;
      },
      30s));
}

INSTANTIATE_TEST_SUITE_P(Seeds, PeersUnderFaults, ::testing::Range<uint64_t>(1, 41));

}  // namespace
}  // namespace moldau::net
