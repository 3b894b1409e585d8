#include "controller/client/remote_controller.h"

#include <gtest/gtest.h>

#include "api/test_ports.h"
#include "controller/client/active_controller.h"
#include "net/peers/peers.h"
#include "net/peers/testdata/scripted_node.h"
#include "protocol/data/default_principal_data.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/envelope.h"
#include "sim/sim_world.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using net::Asked;
using net::Script;
using protocol::ApiKey;
using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;

struct Scripted : sim::Process, net::ScriptedNode {
  Scripted(io::Runtime& runtime, Script& script) : ScriptedNode(runtime, script, {"", 9093}) {}
};

// What a broker has put into an envelope.
struct Opened {
  protocol::EnvelopeRequest envelope;
  protocol::RequestHead head;
  size_t body = 0;
};
Opened open(const Asked& asked) {
  Opened out{asked.decode<protocol::EnvelopeRequest>(), {}, 0};
  protocol::Decoder in(out.envelope.request_data);
  out.head = *protocol::decode_request_header(in);
  out.body = in.position();
  return out;
}
void answer(const Asked& asked, ErrorCode error) {
  protocol::EnvelopeResponse response;
  response.error_code = static_cast<int16_t>(error);
  asked.reply(response);
}
// The topics that are asked for, as created by `id`.
void create(const Asked& asked, uint64_t id) {
  const Opened opened = open(asked);
  CreateTopicsRequest request;
  protocol::Decoder in(opened.envelope.request_data.subspan(opened.body));
  const int16_t version = opened.head.header.request_api_version;
  ASSERT_TRUE(protocol::decode(in, version, request));
  CreateTopicsResponse created;
  for (const auto& topic : request.topics) {
    auto& one = created.topics.emplace_back();
    one.name = topic.name;
    one.topic_id = {1, id};
  }
  const auto frame = protocol::encode_response(created, version, opened.head.header.correlation_id);
  protocol::EnvelopeResponse response;
  response.response_data = Bytes(frame->bytes).subspan(4);
  asked.reply(response);
}

class RemoteControllerTest : public ::testing::Test {
 protected:
  RemoteControllerTest() : world_({.seed = 1}) {
    for (size_t i = 0; i < 2; ++i) {
      scripts_[i].serves = {{protocol::EnvelopeRequest::kApiKey, {0, 0}},
                            {protocol::BrokerHeartbeatRequest::kApiKey, {0, 2}},
                            {protocol::AlterPartitionRequest::kApiKey, {2, 3}},
                            {protocol::CreateTopicsRequest::kApiKey, {2, 7}},
                            {protocol::AllocateProducerIdsRequest::kApiKey, {0, 0}}};
      controllers_[i] = &world_.add_node("controller" + std::to_string(i), [this, i](io::Runtime& runtime) {
        return std::make_unique<Scripted>(runtime, scripts_[i]);
      });
    }
    broker_ = &world_.add_node("broker");
    peers_ = std::make_unique<net::Peers>(broker_->runtime(), "1.0");
    on_broker([this] {
      remote_ = std::make_unique<RemoteController>(broker_->runtime(), *peers_,
                                                   RemoteControllerOptions{.node_id = BrokerId(7)});
    });
  }
  ~RemoteControllerTest() override {
    on_broker([this] { remote_.reset(); });
  }

  void on_broker(io::Task task) {
    auto done = std::make_shared<bool>(false);
    broker_->post([task = std::move(task), done]() mutable {
      task();
      *done = true;
    });
    ASSERT_TRUE(world_.run_until([done] { return *done; }, 1min));
  }
  void controller_is(std::optional<size_t> index) {
    on_broker([&] {
      remote_->set_controller(index ? std::optional(io::Endpoint{"controller" + std::to_string(*index), 9093})
                                    : std::nullopt);
    });
  }
  ports::RequestContext caller(int16_t version, std::shared_ptr<const ports::Client> client = {}) {
    return {broker_->runtime().lanes()[1], version, std::move(client), "shop", 42};
  }
  static std::shared_ptr<const ports::Client> alice() {
    return std::make_shared<ports::Client>(ports::Client{{"User", "alice"}, "PLAINTEXT", {"10.1.2.3", 5}});
  }

  struct Outcome {
    bool there = false;
    ErrorCode error = ErrorCode::kNone;
    uint64_t number = 0;
    Instant at;
  };
  template <class Response, class Number>
  ports::Answer<Response> into(std::shared_ptr<Outcome> outcome, Number number) {
    return [this, outcome, number](Result<ports::Kept<Response>> answer) {
      EXPECT_FALSE(outcome->there);
      EXPECT_TRUE(broker_->runtime().lanes()[1]->inside());
      *outcome = {true, answer ? ErrorCode::kNone : answer.error().code, answer ? number(answer->message) : 0,
                  world_.now()};
    };
  }
  std::shared_ptr<Outcome> create_topic(const char* name = "orders",
                                        std::shared_ptr<const ports::Client> client = alice()) {
    auto outcome = std::make_shared<Outcome>();
    ports::Kept<CreateTopicsRequest> request;
    request.message.topics.emplace_back().name = name;
    remote_->submit<protocol::CreateTopicsRequest>(
        caller(7, std::move(client)), std::move(request),
        into<CreateTopicsResponse>(outcome, [](const CreateTopicsResponse& response) {
          return response.topics.at(0).topic_id.low;
        }));
    return outcome;
  }
  std::shared_ptr<Outcome> heartbeat() {
    auto outcome = std::make_shared<Outcome>();
    remote_->submit<protocol::BrokerHeartbeatRequest>(
        caller(2), {}, into<protocol::BrokerHeartbeatResponse>(outcome, [](const auto& response) {
          return uint64_t{response.is_caught_up};
        }));
    return outcome;
  }
  std::shared_ptr<Outcome> alter_partition() {
    auto outcome = std::make_shared<Outcome>();
    remote_->submit<protocol::AlterPartitionRequest>(
        caller(3), {}, into<protocol::AlterPartitionResponse>(outcome, [](const auto&) { return 1u; }));
    return outcome;
  }
  Outcome wait(const std::shared_ptr<Outcome>& outcome, Duration limit = 10s) {
    EXPECT_TRUE(world_.run_until([&] { return outcome->there; }, limit));
    return *outcome;
  }

  Script scripts_[2];
  sim::SimWorld world_;
  sim::SimNode* controllers_[2];
  sim::SimNode* broker_;
  std::unique_ptr<net::Peers> peers_;
  std::unique_ptr<RemoteController> remote_;
};

TEST_F(RemoteControllerTest, WhatAClientAskedTravelsInAnEnvelope) {
  std::optional<Opened> seen;
  std::string principal, client_id, address;
  scripts_[0].on_asked = [&](const Asked& asked) {
    ASSERT_EQ(asked.key, protocol::EnvelopeRequest::kApiKey);
    seen = open(asked);
    protocol::Decoder in(*seen->envelope.request_principal);
    protocol::DefaultPrincipalData data;
    ASSERT_TRUE(protocol::decode_framed(in, data));
    principal = std::string(data.type) + ":" + std::string(data.name);
    client_id = seen->head.header.client_id.value_or("");
    address = as_text(seen->envelope.client_host_address);
    create(asked, 17);
  };
  controller_is(0);
  const Outcome outcome = wait(create_topic());
  EXPECT_EQ(outcome.error, ErrorCode::kNone);
  EXPECT_EQ(outcome.number, 17u);
  EXPECT_EQ(principal, "User:alice");
  EXPECT_EQ(client_id, "shop");
  EXPECT_EQ(address, "\x0a\x01\x02\x03");
  EXPECT_EQ(seen->head.api->key, protocol::CreateTopicsRequest::kApiKey);
  EXPECT_EQ(seen->head.header.request_api_version, 7);
  EXPECT_EQ(seen->head.header.correlation_id, 42);
}

TEST_F(RemoteControllerTest, WhatTheBrokerAsksForItselfGoesAsItIs) {
  std::vector<std::pair<ApiKey, int16_t>> seen;
  scripts_[0].on_asked = [&](const Asked& asked) {
    seen.emplace_back(asked.key, asked.version);
    CreateTopicsResponse response;
    response.topics.emplace_back().topic_id = {1, 2};
    asked.reply(response);
  };
  controller_is(0);
  EXPECT_EQ(wait(create_topic("__consumer_offsets", {})).number, 2u);
  EXPECT_EQ(seen, (std::vector<std::pair<ApiKey, int16_t>>{{protocol::CreateTopicsRequest::kApiKey, 7}}));
}

TEST_F(RemoteControllerTest, ARequestThatCameIsForwardedByteForByte) {
  const std::string frame("\0\x13\0\6\0\0\0\x2a\0\4shop\0\1\2", 17);
  std::string seen;
  scripts_[0].on_asked = [&](const Asked& asked) {
    const auto envelope = asked.decode<protocol::EnvelopeRequest>();
    seen = as_text(envelope.request_data);
    protocol::EnvelopeResponse response;
    response.response_data = as_bytes(std::string_view("answer"));
    asked.reply(response);
  };
  controller_is(0);
  std::string answer;
  on_broker([&] {
    remote_->forward(caller(6, alice()), Buffer::copy_of(as_bytes(frame)), nullptr,
                     [&](Result<Buffer> got) { answer = as_text(got.value()); });
  });
  ASSERT_TRUE(world_.run_until([&] { return !answer.empty(); }, 10s));
  EXPECT_EQ(answer, "answer");
  EXPECT_EQ(seen, frame);
}

TEST_F(RemoteControllerTest, AReadIsDroppedIfItHasToWaitAndItsClientIsGone) {
  std::vector<std::string> seen;
  scripts_[0].on_asked = [&](const Asked& asked) {
    seen.emplace_back(as_text(asked.decode<protocol::EnvelopeRequest>().request_data));
    protocol::EnvelopeResponse response;
    response.response_data = as_bytes(std::string_view("response"));
    asked.reply(response);
  };
  const auto read = [&](std::string_view frame, const ports::ClientGone& gone) {
    auto outcome = std::make_shared<Outcome>();
    on_broker([&] {
      remote_->forward(caller(2, alice()), Buffer::copy_of(as_bytes(frame)), gone,
                       [outcome](const Result<Buffer>& got) {
                         outcome->there = true;
                         if (!got) outcome->error = got.error().code;
                       });
    });
    return outcome;
  };
  const auto gone = std::make_shared<std::atomic<bool>>(false);
  const auto kept = read("kept", std::make_shared<std::atomic<bool>>(false));
  const auto dropped = read("dropped", gone);
  world_.run_for(5s);
  EXPECT_FALSE(dropped->there);
  *gone = true;
  EXPECT_EQ(wait(dropped, 2s).error, ErrorCode::kRequestTimedOut);
  controller_is(0);
  EXPECT_EQ(wait(kept).error, ErrorCode::kNone);
  EXPECT_EQ(wait(read("half-closed", gone)).error, ErrorCode::kNone);
  EXPECT_EQ(seen, (std::vector<std::string>{"kept", "half-closed"}));
}

TEST_F(RemoteControllerTest, AHeartbeatWaitsForNothingElse) {
  scripts_[0].on_asked = [](const Asked& asked) {
    if (asked.key != protocol::BrokerHeartbeatRequest::kApiKey) return;
    protocol::BrokerHeartbeatResponse response;
    response.is_caught_up = true;
    asked.reply(response);
  };
  controller_is(0);
  const auto creation = create_topic();
  const auto change = alter_partition();
  world_.run_for(1s);
  EXPECT_EQ(wait(heartbeat(), 1s).number, 1u);
  EXPECT_FALSE(creation->there);
  EXPECT_FALSE(change->there);
}

TEST_F(RemoteControllerTest, WhatTheBrokerAsksForItselfWaitsForNoClient) {
  scripts_[0].on_asked = [](const Asked& asked) {
    if (asked.key == protocol::EnvelopeRequest::kApiKey) return;
    CreateTopicsResponse response;
    response.topics.emplace_back().topic_id = {1, 2};
    asked.reply(response);
  };
  controller_is(0);
  const auto held = create_topic();
  world_.run_for(1s);
  EXPECT_EQ(wait(create_topic("__consumer_offsets", {}), 1s).number, 2u);
  EXPECT_FALSE(held->there);
}

TEST_F(RemoteControllerTest, AnErrorOfTheWholeRequestIsOneAsFromTheOwnController) {
  scripts_[0].on_asked = [](const Asked& asked) {
    protocol::BrokerHeartbeatResponse response;
    response.error_code = static_cast<int16_t>(ErrorCode::kStaleBrokerEpoch);
    asked.reply(response);
  };
  controller_is(0);
  EXPECT_EQ(wait(heartbeat()).error, ErrorCode::kStaleBrokerEpoch);
}

TEST_F(RemoteControllerTest, WhoIsNotTheControllerIsAskedAgainUntilAnotherIs) {
  int asked_first = 0;
  scripts_[0].on_asked = [&](const Asked& asked) {
    ++asked_first;
    if (asked.key == protocol::EnvelopeRequest::kApiKey) return answer(asked, ErrorCode::kNotController);
    protocol::AlterPartitionResponse response;
    response.error_code = static_cast<int16_t>(ErrorCode::kNotController);
    asked.reply(response);
  };
  scripts_[1].on_asked = [](const Asked& asked) {
    if (asked.key == protocol::EnvelopeRequest::kApiKey) return create(asked, 1);
    asked.reply(protocol::AlterPartitionResponse{});
  };
  controller_is(0);
  const auto creation = create_topic();
  const auto change = alter_partition();
  world_.run_for(1s);
  EXPECT_FALSE(creation->there || change->there);
  EXPECT_GT(asked_first, 10);  // two, each every 50 ms
  EXPECT_LT(asked_first, 50);
  controller_is(1);
  EXPECT_EQ(wait(creation, 1s).number, 1u);
  EXPECT_EQ(wait(change, 1s).error, ErrorCode::kNone);
}

TEST_F(RemoteControllerTest, WithoutAControllerAClientIsToldAfterAMinute) {
  const Instant begin = world_.now();
  const Outcome outcome = wait(create_topic(), 2min);
  EXPECT_EQ(outcome.error, ErrorCode::kRequestTimedOut);
  EXPECT_GE(outcome.at - begin, 60s);
  EXPECT_LT(outcome.at - begin, 61s);
  const auto beat = heartbeat();
  EXPECT_EQ(wait(beat).error, ErrorCode::kRequestTimedOut);
}

TEST_F(RemoteControllerTest, WhatWaitsForAControllerIsSentInOrderOnceThereIsOne) {
  std::vector<std::string> names;
  scripts_[0].on_asked = [&](const Asked& asked) {
    const Opened opened = open(asked);
    CreateTopicsRequest request;
    protocol::Decoder in(opened.envelope.request_data.subspan(opened.body));
    ASSERT_TRUE(protocol::decode(in, 7, request));
    names.emplace_back(request.topics.at(0).name);
    create(asked, 1);
  };
  const auto first = create_topic("a"), second = create_topic("b"), third = create_topic("c");
  world_.run_for(30s);
  controller_is(0);
  wait(third);
  EXPECT_TRUE(first->there && second->there);
  EXPECT_EQ(names, (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(RemoteControllerTest, ALostConnectionIsTriedAgain) {
  int times = 0;
  scripts_[0].on_asked = [&](const Asked& asked) {
    if (++times < 4) return asked.from->hang_up();
    create(asked, 5);
  };
  controller_is(0);
  EXPECT_EQ(wait(create_topic()).number, 5u);
  EXPECT_EQ(times, 4);
}

TEST_F(RemoteControllerTest, AControllerThatFallsSilentIsLeftSoonAfterAnotherIsKnown) {
  scripts_[0].on_asked = [](const Asked&) {};
  scripts_[1].on_asked = [](const Asked& asked) { create(asked, 9); };
  controller_is(0);
  const auto creation = create_topic();
  world_.run_for(5s);
  controller_is(std::nullopt);
  world_.run_for(1s);
  controller_is(1);
  EXPECT_EQ(wait(creation, 2s).number, 9u);
}

TEST_F(RemoteControllerTest, AFormerControllerMayFinishItsAnswer) {
  scripts_[0].on_asked = [this](const Asked& asked) {
    world_.after(500ms, [this, asked] { controllers_[0]->post([asked] { create(asked, 3); }); });
  };
  int asked_second = 0;
  scripts_[1].on_asked = [&](const Asked& asked) {
    ++asked_second;
    create(asked, 4);
  };
  controller_is(0);
  const auto first = create_topic("a"), second = create_topic("b");
  world_.run_for(100ms);
  controller_is(1);
  EXPECT_EQ(wait(first).number, 3u);
  EXPECT_EQ(wait(second).number, 4u);
  EXPECT_EQ(asked_second, 1);
}

TEST_F(RemoteControllerTest, ErrorsOfTheEnvelopeAreNotTheClients) {
  controller_is(0);
  scripts_[0].on_asked = [](const Asked& asked) { answer(asked, ErrorCode::kClusterAuthorizationFailed); };
  EXPECT_EQ(wait(create_topic()).error, ErrorCode::kUnknownServerError);
  scripts_[0].on_asked = [](const Asked& asked) { answer(asked, ErrorCode::kUnsupportedVersion); };
  EXPECT_EQ(wait(create_topic()).error, ErrorCode::kUnsupportedVersion);
  scripts_[1].serves.erase(protocol::EnvelopeRequest::kApiKey);
  controller_is(1);
  EXPECT_EQ(wait(create_topic()).error, ErrorCode::kUnknownServerError);
}

// ---- the active controller, wherever it is

TEST_F(RemoteControllerTest, TheActiveControllerIsTheOwnWhileThisNodeLeads) {
  int asked_remotely = 0;
  scripts_[0].on_asked = [&](const Asked&) { ++asked_remotely; };
  api::testing::TestController own;
  std::unique_ptr<ActiveController> active;
  const auto ask = [&] {
    broker_->post([&] { active->submit<protocol::BrokerHeartbeatRequest>(caller(2), {}, [](auto) {}); }, 1);
    world_.run_for(1s);
  };
  on_broker([&] {
    active = std::make_unique<ActiveController>(broker_->runtime(), BrokerId(7), &own,
                                                io::Endpoint{"broker", 9093}, *remote_);
    active->on_leader_change({BrokerId(1), LeaderEpoch(1), io::Endpoint{"controller0", 9093}});
  });
  ask();
  EXPECT_EQ(asked_remotely, 1);
  EXPECT_EQ(own.heartbeats.size(), 0u);
  on_broker([&] { active->on_leader_change({BrokerId(7), LeaderEpoch(2), {}}); });
  ask();
  EXPECT_EQ(own.heartbeats.size(), 1u);
  on_broker([&] { active->on_leader_change({kNoBroker, LeaderEpoch(3), {}}); });
  ask();
  EXPECT_EQ(own.heartbeats.size(), 1u);
  on_broker([&] { active.reset(); });
}

}  // namespace
}  // namespace moldau
