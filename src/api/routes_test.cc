// What holds for every route: its access rule, its error response and its throttle time.
#include <gtest/gtest.h>

#include <set>

#include "api/test_bench.h"
#include "protocol/field_access.h"
#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/messages/update_features.h"
#include "protocol/messages/update_raft_voter.h"
#include "protocol/messages/write_txn_markers.h"
#include "security/quota/driver/node_quotas.h"

namespace moldau::api::testing {
namespace {

using protocol::ApiKey;
using protocol::ListenerKind;

static_assert(!std::is_default_constructible_v<AccessRule>);
static_assert(!std::is_constructible_v<Route, ApiKey, HandlerFunction>, "a route needs an access rule");

template <class Each>
void for_each_route(const Each& each) {
  for (const ListenerKind kind : {ListenerKind::kBroker, ListenerKind::kController})
    for (const Route& route : routes(kind)) each(kind, route, protocol::api_info(route.key));
}

// A call of that API and version, whose response goes to the bench's sink under the ticket 0.
Call call_on(TestBench& bench, const protocol::ApiInfo& api, int16_t version) {
  io::Lane& lane = *bench.runtime.lanes()[0];
  return {api,
          version,
          TestBench::kCorrelationId,
          "",
          0,
          {{}, bench.client, &lane},
          Responder(bench.sink, 0, lane)};
}

// The throttle time in the response of a throttled call; none: the API has no such field.
std::optional<int32_t> sent_throttle_time(const protocol::ApiInfo& api,
                                          const std::function<void(Call&)>& respond) {
  TestBench bench;
  Call call = call_on(bench, api, api.versions.last);
  quota::NodeQuotas quotas({}, {});
  call.set_quotas(quotas);
  call.throttle(300);
  call.throttle(100);
  respond(call);
  protocol::Decoder in(as_bytes(bench.outcome(0).frame));
  protocol::AnyMessage response(*api.response);
  EXPECT_TRUE(protocol::decode_response_header(in, api, api.versions.last));
  EXPECT_TRUE(protocol::decode(*api.response, in, api.versions.last, response.get()));
  const auto* time_ms = protocol::top_level_field<int32_t>(*api.response, response.get(), "throttleTimeMs");
  return time_ms ? std::optional(*time_ms) : std::nullopt;
}

TEST(Routes, ClusterActionIsRequiredWhereTheSchemaSaysSo) {
  // In these, Kafka's handlers check something else than its own marks say.
  const std::set marked_but_for_operators{protocol::DescribeQuorumRequest::kApiKey,
                                          protocol::UpdateFeaturesRequest::kApiKey,
                                          protocol::WriteTxnMarkersRequest::kApiKey};
  const std::set unmarked_but_between_nodes{
      protocol::FetchRequest::kApiKey, protocol::FetchSnapshotRequest::kApiKey,
      protocol::ControllerRegistrationRequest::kApiKey, protocol::AssignReplicasToDirsRequest::kApiKey,
      protocol::UpdateRaftVoterRequest::kApiKey};
  for_each_route([&](ListenerKind kind, const Route& route, const protocol::ApiInfo& api) {
    const bool required = route.access.on_cluster() == AclOperation::kClusterAction;
    const bool expected = api.cluster_action ? !marked_but_for_operators.contains(api.key)
                                             : kind == ListenerKind::kController &&
                                                   unmarked_but_between_nodes.contains(api.key);
    EXPECT_EQ(required, expected) << api.name;
  });
}

TEST(Routes, OnlyTheStartOfAConnectionIsOpenToAnyone) {
  const std::set open{protocol::ApiVersionsRequest::kApiKey, protocol::SaslHandshakeRequest::kApiKey,
                      protocol::SaslAuthenticateRequest::kApiKey};
  for_each_route([&](ListenerKind, const Route& route, const protocol::ApiInfo& api) {
    EXPECT_EQ(route.access.is_open(), open.contains(api.key)) << api.name;
  });
}

TEST(Routes, AnErrorOfTheWholeRequestNeverLooksLikeSuccess) {
  for_each_route([](ListenerKind, const Route&, const protocol::ApiInfo& api) {
    TestBench bench;
    call_on(bench, api, api.versions.last).refuse_whole({ErrorCode::kClusterAuthorizationFailed});
    if (bench.outcome(0).kind == Outcome::Kind::kClosed) return;
    protocol::Decoder in(as_bytes(bench.outcome(0).frame));
    protocol::AnyMessage response(*api.response);
    ASSERT_TRUE(protocol::decode_response_header(in, api, api.versions.last));
    ASSERT_TRUE(protocol::decode(*api.response, in, api.versions.last, response.get()));
    EXPECT_TRUE(
        protocol::has_error(*api.response->root, response.get(), ErrorCode::kClusterAuthorizationFailed))
        << api.name;
  });
}

TEST(Routes, AForwardedRequestHasTheSameRuleOnBothNodes) {
  for (const Route& route : routes(ListenerKind::kBroker)) {
    const protocol::ApiInfo& api = protocol::api_info(route.key);
    if (!api.forwardable) continue;
    const Route* other = find_route(ListenerKind::kController, static_cast<int16_t>(api.key));
    ASSERT_NE(other, nullptr) << api.name;
    EXPECT_TRUE(route.access == other->access) << api.name;
  }
}

TEST(Routes, EveryKindOfResponseGetsTheThrottleTime) {
  size_t stamped = 0;
  for_each_route([&](ListenerKind, const Route&, const protocol::ApiInfo& api) {
    protocol::AnyMessage response(*api.response);
    const auto encoded = protocol::encode_response(*api.response, response.get(), api.versions.last, 1);
    const auto own = sent_throttle_time(api, [&](Call& call) { call.reply(response); });
    if (!own) return;
    ++stamped;
    EXPECT_EQ(own, 300) << api.name;
    EXPECT_EQ(
        sent_throttle_time(api, [&](Call& call) { call.reply_encoded(Bytes(encoded->bytes).subspan(4)); }),
        300)
        << api.name;
  });
  EXPECT_EQ(sent_throttle_time(protocol::api_info(protocol::HeartbeatRequest::kApiKey),
                               [](Call& call) { call.refuse_whole({ErrorCode::kNone}); }),
            300);
  EXPECT_GT(stamped, 60u);
}

TEST(Routes, ARefusedProduceWithoutAcksClosesTheConnection) {
  TestBench bench;
  call_on(bench, protocol::api_info(protocol::ProduceRequest::kApiKey), 9)
      .refuse(protocol::ProduceRequest{.acks = 0}, {});
  EXPECT_EQ(bench.outcome(0).kind, Outcome::Kind::kClosed);
}

}  // namespace
}  // namespace moldau::api::testing
