// GroupContext: what the simulated members of one group share.
// Owner: one lane of a client node.
#pragma once
#include <set>

#include "base/error_code.h"
#include "base/uuid.h"
#include "sim/clients/routing_client.h"
#include "sim/history/group_ledger.h"

namespace moldau::sim {

inline constexpr int32_t kGroupSessionTimeoutMs = 3000;

using GroupTopicSet = std::set<int32_t>;  // indexes of GroupContext::topics

// The clients' metadata of a topic. It has no partitions until they have seen it.
struct KnownTopic {
  std::string name;
  Uuid id = {};
  int32_t partitions = 0;
  bool operator==(const KnownTopic&) const = default;
};
using KnownTopics = std::vector<KnownTopic>;

struct GroupContext {
  const ClientWorld& machine;
  std::string id;
  KnownTopics topics;
  int32_t session_timeout_ms = kGroupSessionTimeoutMs;
  int32_t rebalance_timeout_ms = 2500;
  bool steady = false;  // see steady_group.h
  GroupLedger ledger = {};
  Destination coordinator = {Destination::Kind::kGroup, id};
  int64_t accepted_commits = 0;
  bool calm = false;  // members no longer leave, crash, stall or change their subscriptions

  std::string_view topic_name(int32_t topic) const { return topics.at(static_cast<size_t>(topic)).name; }
  // The name must be in `topics`.
  int32_t topic_index(std::string_view name) const;
  // With several brokers, a deposed coordinator may respond from its old state.
  bool has_one_coordinator() const { return machine.brokers.size() == 1; }
  GroupTopicSet draw_subscription();
  std::set<GroupPartition> partitions_of(const GroupTopicSet& subscription) const;
  // For an error that the caller does not handle. It is a violation unless a retry may help.
  void expect_retriable(std::string_view request, ErrorCode error);
  // Whether the error of a heartbeat says that the member has lost its epoch and its assignment.
  bool must_rejoin_after(std::string_view heartbeat, ErrorCode error);
  void report_ledger_faults() const;
};

}  // namespace moldau::sim
