// Peers over the machine's sockets.
#include <gtest/gtest.h>

#include "io/posix/posix_runtime.h"
#include "net/peers/peers.h"
#include "net/peers/testdata/scripted_node.h"
#include "protocol/messages/allocate_producer_ids.h"

namespace moldau::net {
namespace {

using namespace std::chrono_literals;
using protocol::AllocateProducerIdsRequest;

TEST(PeersOverSockets, RequestsAndALostServer) {
  Script script;
  script.serves = {{protocol::AllocateProducerIdsRequest::kApiKey, {0, 0}}};
  script.on_asked = [](const Asked& asked) {
    protocol::AllocateProducerIdsResponse response;
    response.producer_id_start = asked.decode<AllocateProducerIdsRequest>().broker_epoch;
    asked.reply(response);
  };
  const auto runtime = io::make_posix_runtime({.lanes = 1, .pin = false});
  Peers peers(*runtime, "1.0");
  io::Lane& lane = *runtime->lanes()[0];
  std::optional<io::Endpoint> at;
  ScriptedNode node(*runtime, script, {"127.0.0.1", 0}, [&](io::Endpoint bound) { at = bound; });
  runtime->run_until([&] { return at.has_value(); });
  std::unique_ptr<ports::Peer> peer;
  std::vector<int64_t> numbers;
  std::optional<ErrorCode> failed;
  lane.post([&] {
    peer = peers.open(lane, *at, {.client_id = "test"});
    for (int64_t i = 0; i < 1000; ++i) {
      AllocateProducerIdsRequest request;
      request.broker_epoch = i;
      ports::ask<AllocateProducerIdsRequest>(*peer, {request, {}, {}}, 1min, [&](auto reply) {
        numbers.push_back(reply ? reply->message.producer_id_start : -1);
      });
    }
  });
  runtime->run_until([&] { return numbers.size() == 1000; });
  for (size_t i = 0; i < numbers.size(); ++i) EXPECT_EQ(numbers[i], static_cast<int64_t>(i));
  EXPECT_EQ(script.connections, 1);

  bool stopped = false;
  lane.post([&] {
    script.on_asked = [&](const Asked&) { node.stop(); };
    ports::ask<AllocateProducerIdsRequest>(*peer, {}, 1min, [&](auto reply) { failed = reply.error().code; });
  });
  runtime->run_until([&] { return failed.has_value(); });
  EXPECT_EQ(failed, ErrorCode::kNetworkException);
  lane.post([&] { peer.reset(), stopped = true; });
  runtime->run_until([&] { return stopped; });
}

}  // namespace
}  // namespace moldau::net
