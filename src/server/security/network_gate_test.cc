#include "server/security/network_gate.h"

#include <gtest/gtest.h>

#include "sim/sim_world.h"

namespace moldau::server {
namespace {

NodeOptions options_with_voter(const std::string& voter) {
  const config::Properties given({{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                                  {"advertised.listeners", "PLAINTEXT://a:9092"},
                                  {"controller.quorum.voters", "1@a:9093,2@" + voter + ":9093"}});
  return parse_node_options(default_properties(given)).value();
}

TEST(NetworkGate, AdmitsAPublicAddressOnlyAsANodeOrAsATrustedOne) {
  sim::SimWorld world({.seed = 1});
  sim::SimNode& node = world.add_node("a");
  world.add_node("198.51.100.2");
  const NodeOptions options = options_with_voter("198.51.100.2");
  NetworkGate gate(node.runtime(), options);
  for (const char* peer :
       {"127.0.0.2", "::1", "10.1.2.3", "::ffff:192.168.0.1", "100.64.0.1", "fd00::1", "fe80::1"})
    EXPECT_TRUE(gate.admits(peer)) << peer;
  int lookups = 0;
  node.runtime().control_lane().post([&] {
    for (int i = 0; i < 2; ++i) gate.look_up_nodes([&] { ++lookups; });
  });
  ASSERT_TRUE(world.run_until([&] { return lookups == 2; }, std::chrono::seconds(10)));
  EXPECT_TRUE(gate.admits("198.51.100.2"));
  for (const char* peer : {"198.51.100.3", "172.32.0.1", "2001:db8::1"})
    EXPECT_FALSE(gate.admits(peer)) << peer;
  EXPECT_TRUE(gate.refusal("172.32.0.1").contains("moldau.trusted.networks=private,172.32.0.1 "));

  EXPECT_FALSE(gate.update(nullptr, "no network"));
  EXPECT_TRUE(gate.update(nullptr, "2001:DB8::1, 172.32.0.0/16"));
  EXPECT_TRUE(gate.admits("2001:db8::1") && gate.admits("172.32.9.9") && gate.admits("198.51.100.2"));
  EXPECT_FALSE(gate.admits("10.1.2.3"));
}

}  // namespace
}  // namespace moldau::server
