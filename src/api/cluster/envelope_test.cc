#include "api/cluster/envelope.h"

#include <gtest/gtest.h>

#include "api/test_bench.h"
#include "protocol/data/default_principal_data.h"
#include "protocol/frame.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/envelope.h"
#include "protocol/messages/list_partition_reassignments.h"

namespace moldau::api::testing {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using protocol::EnvelopeRequest;
using protocol::EnvelopeResponse;

constexpr int32_t kInnerId = 4711;

std::string principal() {
  protocol::DefaultPrincipalData data;
  data.type = "User";
  data.name = "ANONYMOUS";
  protocol::Encoder out;
  protocol::encode_framed(data, 0, out);
  return std::string(as_text(out.view()));
}

// Header and body, without the length.
template <protocol::Message Request>
std::string inner(const Request& request, int16_t version) {
  const auto frame = protocol::encode_request(request, version, kInnerId, "shop");
  return std::string(as_text(Bytes(frame->bytes).subspan(4)));
}

struct EnvelopeTest : ::testing::Test {
  uint64_t send(const std::string& request, const std::string& who, const std::string& address) {
    EnvelopeRequest envelope;
    envelope.request_data = as_bytes(request);
    envelope.request_principal = as_bytes(who);
    envelope.client_host_address = as_bytes(address);
    return bench.send(envelope, 0);
  }
  uint64_t send(const std::string& request) { return send(request, principal(), "\x0a\x01\x02\x03"); }
  ErrorCode error_of(uint64_t ticket) {
    const auto response = bench.answer<EnvelopeResponse>(ticket, 0);
    EXPECT_EQ(response.error_code != 0, !response.response_data.has_value());
    return static_cast<ErrorCode>(response.error_code);
  }
  template <protocol::Message Response>
  Response inside(uint64_t ticket, int16_t version) {
    const auto response = bench.answer<EnvelopeResponse>(ticket, 0);
    EXPECT_EQ(response.error_code, 0);
    protocol::Decoder in(response.response_data.value());
    const auto header =
        protocol::decode_response_header(in, *protocol::find_api(Response::kInfo.key), version);
    EXPECT_EQ(header->correlation_id, kInnerId);
    Response message;
    EXPECT_TRUE(protocol::decode(in, version, message));
    EXPECT_EQ(in.remaining(), 0u);
    return message;
  }
  static CreateTopicsRequest creation() {
    CreateTopicsRequest request;
    request.topics.emplace_back().name = "orders";
    return request;
  }

  TestBench bench{protocol::ListenerKind::kController};
};

TEST_F(EnvelopeTest, TheRequestInsideIsHandledAndItsAnswerTravelsBackInside) {
  const uint64_t ticket = send(inner(creation(), 6));
  ASSERT_EQ(bench.controller.creations.size(), 1u);
  const auto& asked = bench.controller.creations[0];
  EXPECT_EQ(asked.request.message.topics.at(0).name, "orders");
  EXPECT_EQ(asked.context.version, 6);
  EXPECT_EQ(asked.context.client->address.host, "10.1.2.3");
  EXPECT_EQ(asked.context.client_id, "shop");
  CreateTopicsResponse created;
  created.topics.emplace_back().name = "orders";
  bench.controller.creations[0].succeed(created);
  EXPECT_EQ(inside<CreateTopicsResponse>(ticket, 6).topics.at(0).name, "orders");
}

TEST_F(EnvelopeTest, ThatThisIsNotTheActiveControllerIsForTheBrokerToKnow) {
  const uint64_t ticket = send(inner(creation(), 6));
  bench.controller.creations.at(0).refuse(ErrorCode::kNotController, "words");
  EXPECT_EQ(error_of(ticket), ErrorCode::kNotController);
  // Any other error is the client's, and without an envelope so is this one.
  const uint64_t refused = send(inner(creation(), 6));
  bench.controller.creations.at(1).refuse(ErrorCode::kPolicyViolation, "words");
  EXPECT_EQ(inside<CreateTopicsResponse>(refused, 6).topics.at(0).error_code,
            static_cast<int16_t>(ErrorCode::kPolicyViolation));
  const uint64_t bare = bench.send(creation(), 6);
  bench.controller.creations.at(2).refuse(ErrorCode::kNotController, "words");
  EXPECT_EQ(bench.answer<CreateTopicsResponse>(bare, 6).topics.at(0).error_code,
            static_cast<int16_t>(ErrorCode::kNotController));
}

TEST_F(EnvelopeTest, DescribeQuorumAtAFollowerSendsTheBrokerToTheNewController) {
  bench.quorum.state.leader = BrokerId(2);
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  EXPECT_EQ(error_of(send(inner(request, 2))), ErrorCode::kNotController);
}

TEST_F(EnvelopeTest, WhatIsWrongWithTheEnvelope) {
  const std::string good = inner(creation(), 6);
  EXPECT_EQ(error_of(send(good, "nobody", "\x0a\x01\x02\x03")), ErrorCode::kPrincipalDeserializationFailure);
  EXPECT_EQ(error_of(send(good, principal(), "127.0.0.1")), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of(send("x")), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(error_of(send(good.substr(0, 6))), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(error_of(send(inner(protocol::BrokerHeartbeatRequest{}, 1))), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of(send(inner(EnvelopeRequest{}, 0))), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of(send(good.substr(0, good.size() - 3))), ErrorCode::kUnsupportedVersion);
  std::string ahead = good;
  ahead[3] = 99;
  EXPECT_EQ(error_of(send(ahead)), ErrorCode::kUnsupportedVersion);
  EXPECT_TRUE(bench.controller.creations.empty());
}

TEST_F(EnvelopeTest, IPv6ClientsAreKnownByTheirAddress) {
  send(inner(creation(), 6), principal(), std::string(15, '\0') + "\x01");
  EXPECT_EQ(bench.controller.creations.at(0).context.client->address.host, "::1");
}

TEST_F(EnvelopeTest, ThePrincipalReachesTheController) {
  const ports::Principal alice{"User", "alice", true};
  ASSERT_EQ(alice.serialize(), std::string("\0\0\5User\6alice\1\0", 15));
  send(inner(creation(), 6), alice.serialize(), "\x0a\x01\x02\x03");
  EXPECT_EQ(bench.controller.creations.at(0).context.client->principal, alice);
  EXPECT_EQ(bench.client->principal, ports::Principal()) << "the connection keeps its own";
}

TEST_F(EnvelopeTest, ABrokersListenerDoesNotServeIt) {
  TestBench broker;
  EXPECT_EQ(broker.outcome(broker.send(EnvelopeRequest{}, 0)).kind, Outcome::Kind::kClosed);
}

// ---- the broker's side

class TestForwarding final : public ports::ForwardingPort {
 public:
  bool is_here(const io::Lane&) const override { return here; }
  void forward(const ports::RequestContext& context, Buffer frame, ports::ClientGone client_gone,
               ports::ForwardedAnswer answer) override {
    gone_flags.push_back(std::move(client_gone));
    contexts.push_back(context);
    requests.push_back(std::move(frame));
    answers.push_back(std::move(answer));
  }
  bool here = false;
  std::vector<ports::RequestContext> contexts;
  std::vector<Buffer> requests;
  std::vector<ports::ClientGone> gone_flags;
  std::vector<ports::ForwardedAnswer> answers;
};

struct PassOnTest : ::testing::Test {
  PassOnTest() {
    bench.services.forwarding = &forwarding;
    bench.client->address = {"10.1.2.3", 4};
  }
  static CreateTopicsRequest creation() { return EnvelopeTest::creation(); }
  void answer(Result<Buffer> with) {
    bench.runtime.run_on(0, [&] { std::exchange(forwarding.answers.at(0), {})(std::move(with)); });
  }
  TestForwarding forwarding;
  TestBench bench;
};

TEST_F(PassOnTest, ARequestGoesAsItCameAndItsAnswerComesBack) {
  const uint64_t ticket = bench.send(creation(), 6);
  ASSERT_EQ(forwarding.requests.size(), 1u);
  EXPECT_TRUE(bench.controller.creations.empty());
  EXPECT_EQ(forwarding.contexts[0].client->address, (io::Endpoint{"10.1.2.3", 4}));
  protocol::Decoder in(forwarding.requests[0]);
  const auto head = protocol::decode_request_header(in);
  EXPECT_EQ(head->header.correlation_id, TestBench::kCorrelationId);
  EXPECT_EQ(head->header.client_id, "client");
  CreateTopicsResponse created;
  created.topics.emplace_back().name = "orders";
  const auto frame = protocol::encode_response(created, 6, TestBench::kCorrelationId);
  answer(frame->bytes.slice(4, frame->bytes.size() - 4));
  EXPECT_EQ(bench.answer<CreateTopicsResponse>(ticket, 6).topics.at(0).name, "orders");
}

TEST_F(PassOnTest, OnlyReadsMayBeDroppedWhenTheirClientIsGone) {
  bench.send(creation(), 6);
  bench.send(protocol::DescribeQuorumRequest{}, 2);
  bench.send(protocol::ListPartitionReassignmentsRequest{}, 0);
  EXPECT_EQ(forwarding.gone_flags,
            (std::vector<ports::ClientGone>{nullptr, bench.client->gone, bench.client->gone}));
  for (auto& pending : forwarding.answers)
    bench.runtime.run_on(0, [&] { pending(fail(ErrorCode::kRequestTimedOut)); });
}

TEST_F(PassOnTest, WhereTheControllerIsHereItIsAsked) {
  forwarding.here = true;
  bench.send(creation(), 6);
  EXPECT_EQ(bench.controller.creations.size(), 1u);
  EXPECT_TRUE(forwarding.requests.empty());
}

TEST_F(PassOnTest, WhoseTermEndsMeanwhilePassesItOn) {
  forwarding.here = true;
  const uint64_t ticket = bench.send(creation(), 6);
  forwarding.here = false;
  bench.controller.creations.at(0).refuse(ErrorCode::kNotController);
  bench.runtime.settle();
  ASSERT_EQ(forwarding.requests.size(), 1u);
  const auto frame = protocol::encode_response(CreateTopicsResponse{}, 6, TestBench::kCorrelationId);
  answer(frame->bytes.slice(4, frame->bytes.size() - 4));
  EXPECT_TRUE(bench.answer<CreateTopicsResponse>(ticket, 6).topics.empty());
}

TEST_F(PassOnTest, WhatNoControllerAnswersIsRefusedInTheRequestsOwnWay) {
  const uint64_t ticket = bench.send(creation(), 6);
  answer(fail(ErrorCode::kRequestTimedOut));
  const auto response = bench.answer<CreateTopicsResponse>(ticket, 6);
  EXPECT_EQ(response.topics.at(0).name, "orders");
  EXPECT_EQ(response.topics.at(0).error_code, static_cast<int16_t>(ErrorCode::kRequestTimedOut));
  EXPECT_TRUE(bench.controller.creations.empty());
}

TEST_F(PassOnTest, RequestsThatNoControllerPortHasAreRefusedToo) {
  const uint64_t quorum = bench.send(protocol::DescribeQuorumRequest{}, 2);
  answer(fail(ErrorCode::kRequestTimedOut));
  EXPECT_EQ(bench.answer<protocol::DescribeQuorumResponse>(quorum, 2).error_code,
            static_cast<int16_t>(ErrorCode::kRequestTimedOut));
  const uint64_t list = bench.send(protocol::ListPartitionReassignmentsRequest{}, 0);
  bench.runtime.run_on(0, [&] { forwarding.answers.at(1)(fail(ErrorCode::kRequestTimedOut)); });
  EXPECT_EQ(bench.answer<protocol::ListPartitionReassignmentsResponse>(list, 0).error_code,
            static_cast<int16_t>(ErrorCode::kRequestTimedOut));
}

TEST_F(PassOnTest, AClientWhoseVersionTheControllerCannotReadIsDisconnected) {
  const uint64_t ticket = bench.send(creation(), 6);
  answer(fail(ErrorCode::kUnsupportedVersion));
  EXPECT_EQ(bench.outcome(ticket).kind, Outcome::Kind::kClosed);
}

TEST_F(PassOnTest, BrokersDoTheirPartOfConfigurationsFirst) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(ConfigType::kTopic);
  resource.resource_name = "orders";
  bench.send(request, 1);
  EXPECT_TRUE(forwarding.requests.empty());
  ASSERT_EQ(bench.controller.changes.size(), 1u);
  EXPECT_EQ(bench.controller.changes[0].context.client_id, "client");
}

// As in Kafka, a response that the broker puts together has only the broker's own throttle time.
TEST_F(PassOnTest, ConfigChangesDoNotReportTheControllersThrottleTime) {
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {.resource_type = static_cast<int8_t>(ConfigType::kTopic), .resource_name = "orders"});
  const uint64_t ticket = bench.send(request, 1);
  bench.controller.changes.at(0).succeed({.throttle_time_ms = 250});
  EXPECT_EQ(bench.answer<protocol::IncrementalAlterConfigsResponse>(ticket, 1).throttle_time_ms, 0);
}

}  // namespace
}  // namespace moldau::api::testing
