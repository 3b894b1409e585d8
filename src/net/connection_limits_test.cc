// The limits on connections and descriptors, without sockets.
#include "net/connection_limits.h"

#include <gtest/gtest.h>

#include <deque>

#include "net/address_overrides.h"
#include "net/node_client_id.h"
#include "protocol/codec.h"

namespace moldau::net {
namespace {

using Kind = ConnectionLimits::Kind;

class ConnectionLimitsTest : public testing::Test {
 protected:
  // kNone: refused.
  Kind open(const std::string& listener, const std::string& address = "10.0.0.1") {
    limits.set_options(options);
    ConnectionLimits::Entry& entry = entries.emplace_back(address, listener);
    const bool refused = limits.admit(entry).has_value();
    EXPECT_EQ(refused, entry.kind == Kind::kNone);
    return entry.kind;
  }

  ConnectionLimits::Options options;
  ConnectionLimits limits{{}};
  std::deque<ConnectionLimits::Entry> entries;
};

TEST_F(ConnectionLimitsTest, ListenerHasItsOwnLimitBelowTheBrokers) {
  options.max_connections = 3;
  options.per_listener = {{"A", 1}};
  options.node_listeners = {"A"};
  EXPECT_EQ(open("A"), Kind::kClient);
  EXPECT_EQ(open("A"), Kind::kNone);
  EXPECT_EQ(open("B"), Kind::kClient);
  EXPECT_EQ(open("B"), Kind::kClient);
  EXPECT_EQ(open("B"), Kind::kNone);
  limits.leave(entries[0]);
  EXPECT_EQ(open("A"), Kind::kClient);
}

TEST_F(ConnectionLimitsTest, InterBrokerListenerPushesOutClientsOfOtherListeners) {
  options.max_connections = 2;
  options.protected_listener = "INTERNAL";
  open("EXTERNAL"), open("EXTERNAL");
  EXPECT_EQ(open("INTERNAL"), Kind::kClient);
  EXPECT_FALSE(limits.leave_if_excess(entries[2]));
  EXPECT_TRUE(limits.leave_if_excess(entries[0]));
  EXPECT_FALSE(limits.leave_if_excess(entries[1]));
  limits.leave(entries[0]);  // as its table does when it has closed it
  EXPECT_EQ(open("EXTERNAL"), Kind::kNone);
  EXPECT_EQ(open("INTERNAL"), Kind::kClient);
  EXPECT_EQ(open("INTERNAL"), Kind::kNone) << "max.connections is also each listener's default";
  options.per_listener = {{"INTERNAL", 3}};
  EXPECT_EQ(open("INTERNAL"), Kind::kClient);
}

TEST_F(ConnectionLimitsTest, OnlyNodesKeepTheReservedDescriptors) {
  options.sockets = {.descriptors = 1, .reserve = 2};
  options.node_listeners = {"PLAINTEXT"};
  EXPECT_EQ(open("PLAINTEXT"), Kind::kClient);
  EXPECT_EQ(open("PLAINTEXT"), Kind::kProvisional);
  EXPECT_EQ(open("PLAINTEXT"), Kind::kProvisional);
  EXPECT_EQ(open("PLAINTEXT"), Kind::kNone);
  EXPECT_FALSE(limits.identify(entries[1], true));
  const auto refusal = limits.identify(entries[2], false);
  EXPECT_NE(refusal.value_or(ConnectionLimits::Refusal{}).reason.find("ulimit -n"), std::string::npos);
  limits.leave(entries[0]);
  EXPECT_FALSE(limits.identify(entries[2], false)) << "a client has left meanwhile";
  EXPECT_EQ(entries[2].kind, Kind::kClient);
}

TEST_F(ConnectionLimitsTest, OverrideCoversEveryAddressOfItsHost) {
  const auto overrides =
      resolve_overrides({{"two", 1}, {"[0:0::1]", 2}, {"unknown", 3}}, [](const std::string& host) {
        if (host == "two") return std::vector<std::string>{"10.0.0.1", "10.0.0.2"};
        return host == "0:0::1" ? std::vector<std::string>{"::1"} : std::vector<std::string>{};
      });
  EXPECT_EQ(overrides.unknown_hosts, std::vector<std::string>{"unknown"});
  options.max_per_address = 0;
  options.per_address = overrides.per_address;
  for (const char* address : {"10.0.0.1", "10.0.0.2", "::1", "::1"})
    EXPECT_EQ(open("A", address), Kind::kClient);
  for (const char* address : {"10.0.0.1", "10.0.0.3", "::1"}) EXPECT_EQ(open("A", address), Kind::kNone);
}

TEST(NodeClientIdTest, KnowsTheIdsOfFetchersVotersAndBrokers) {
  const auto is_node = [](std::string_view id, protocol::ListenerKind kind) {
    protocol::Encoder out;
    out.i16(18), out.i16(0), out.i32(1), out.string(false, id);
    return is_from_node(out.view(), kind);
  };
  using enum protocol::ListenerKind;
  for (const char* id : {"broker-12-fetcher-0", "broker-1-txn-marker-sender", "AddPartitionsManager-client-1",
                         "Persister-client-1", "ShareGroupDLQManager-client-1"})
    EXPECT_TRUE(is_node(id, kBroker)) << id;
  for (const char* id : {"raft-client-3", "7"}) EXPECT_TRUE(is_node(id, kController)) << id;
  for (const char* id : {"", "7", "broker-1", "broker--fetcher-0", "broker-1-fetcher-0x"})
    EXPECT_FALSE(is_node(id, kBroker)) << id;
  for (const char* id : {"", "rdkafka", "raft-client-", "adminclient-1"})
    EXPECT_FALSE(is_node(id, kController)) << id;
  EXPECT_FALSE(is_from_node(as_bytes("abc"), kBroker));
}

TEST(DescriptorSharesTest, SharesAndLogsLeaveRoomWithinTheLimit) {
  for (const size_t limit : {256U, 1024U, 4096U, 65536U, 1U << 30}) {
    for (const size_t lanes : {1U, 2U, 8U}) {
      for (const auto& [broker, controller] : {std::pair(true, true), {true, false}, {false, true}}) {
        const size_t logs = std::min<size_t>(limit / 2, 20'000);
        const auto shares = DescriptorShares::of({limit, logs, lanes, broker, controller});
        auto sum = shares.admin + shares.response_files;
        if (broker) sum += shares.broker.descriptors + shares.broker.reserve + static_cast<int64_t>(logs);
        if (controller) sum += shares.controller.descriptors + shares.controller.reserve;
        EXPECT_LE(static_cast<size_t>(sum) + 24 + 4 * lanes, limit);
        EXPECT_GE((broker ? shares.broker : shares.controller).descriptors, static_cast<int64_t>(limit / 10));
      }
    }
  }
}

}  // namespace
}  // namespace moldau::net
