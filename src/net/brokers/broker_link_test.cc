#include "net/brokers/broker_link.h"

#include <gtest/gtest.h>

#include "api/test_image.h"
#include "net/brokers/link_watch.h"
#include "net/peers/peers.h"
#include "net/peers/testdata/scripted_node.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/list_offsets.h"
#include "sim/sim_world.h"

namespace moldau::net {
namespace {

using namespace std::chrono_literals;

struct ScriptedBroker : sim::Process, ScriptedNode {
  ScriptedBroker(io::Runtime& runtime, Script& script) : ScriptedNode(runtime, script, {"", 9001}) {}
};

struct BrokerLinkTest : testing::Test {
  BrokerLinkTest() {
    silent.serves = working.serves = {{protocol::ListOffsetsRequest::kApiKey, {4, 4}}};
    silent.on_asked = [](const Asked&) {};
    working.on_asked = [](const Asked& asked) { asked.reply(protocol::ListOffsetsResponse{}); };
    world.add_node(
        "silent", [this](io::Runtime& runtime) { return std::make_unique<ScriptedBroker>(runtime, silent); });
    world.add_node("working", [this](io::Runtime& runtime) {
      return std::make_unique<ScriptedBroker>(runtime, working);
    });
    register_at("silent", false);
    ask();
  }
  void TearDown() override {
    client.post([this] { link.reset(); });
    world.run_for(1s);
  }
  void register_at(std::string_view host, bool fenced) {
    protocol::RegisterBrokerRecord record{
        .broker_id = 1, .end_points = {{"INNER", host, 9001, 0}}, .fenced = fenced};
    image = api::testing::TestImage().add(record, 3).take();
    world.run_for(1s);
  }
  void ask() {
    client.post([this] {
      ports::ask<protocol::ListOffsetsRequest>(*link, {}, 30s, [this](const auto& reply) {
        results.push_back(reply ? ErrorCode::kNone : reply.error().code);
      });
    });
    world.run_for(1s);
  }

  Script silent, working;
  sim::SimWorld world{{.seed = 1}};
  sim::SimNode& client = world.add_node("client");
  Peers peers{client.runtime(), "1.0"};
  std::shared_ptr<const ClusterImage> image;
  std::unique_ptr<BrokerLink> link = std::make_unique<BrokerLink>(
      BrokerLink::Parts{*client.runtime().lanes()[0], peers, [this] { return image.get(); }, "INNER", "test"},
      BrokerId(1));
  std::vector<ErrorCode> results;
};

TEST_F(BrokerLinkTest, ASilentBrokerTimesOut) {
  EXPECT_TRUE(results.empty());
  world.run_for(30s);
  EXPECT_EQ(results, std::vector{ErrorCode::kRequestTimedOut});
}

TEST_F(BrokerLinkTest, NothingWaitsForAFencedBroker) {
  register_at("silent", true);
  EXPECT_EQ(results.size(), 1U);
  ask();
  EXPECT_EQ(results, std::vector(2, ErrorCode::kNetworkException));
}

TEST_F(BrokerLinkTest, FollowsABrokerThatHasMoved) {
  register_at("working", false);
  ask();
  EXPECT_EQ(results, (std::vector{ErrorCode::kNetworkException, ErrorCode::kNone}));
}

TEST_F(BrokerLinkTest, AWatchReportsABrokerOnlyIfItsProbeFailsToo) {
  io::Lane& lane = *client.runtime().lanes()[0];
  const auto current = [this] { return image.get(); };
  LinkWatch watch({lane, peers, current, "INNER", "probe"});
  const auto is_reported = [&] {
    bool reported = false;
    for (int i = 0; i < 4; ++i) {
      client.post([&] { reported = watch.review().contains(BrokerId(1)); });
      world.run_for(1s);
    }
    return reported;
  };
  silent.serves.insert(silent.serves.end(), {protocol::ApiVersionsRequest::kApiKey, {0, 3}});
  client.post([&] {
    link =
        std::make_unique<BrokerLink>(BrokerLink::Parts{lane, watch, current, "INNER", "test"}, BrokerId(1));
  });
  ask();
  EXPECT_FALSE(is_reported()) << "only the request is slow";
  register_at("nowhere", false);
  ask();
  EXPECT_TRUE(is_reported());
  register_at("nowhere", true);
  EXPECT_FALSE(is_reported());
}

}  // namespace
}  // namespace moldau::net
