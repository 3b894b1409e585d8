// GroupContext: what the simulated members of one group share.
// Owner: one lane of a client node.
#pragma once
#include <array>
#include <set>

#include "base/error_code.h"
#include "base/uuid.h"
#include "sim/clients/routing_client.h"
#include "sim/history/group_ledger.h"

namespace moldau::sim {

inline constexpr std::string_view kGroupId = "consumers";
inline constexpr std::array<std::string_view, 2> kGroupTopics{"events-0", "events-1"};
inline constexpr int32_t kGroupSessionTimeoutMs = 3000;
inline constexpr int32_t kGroupRebalanceTimeoutMs = 2500;

using GroupTopicSet = std::set<int32_t>;  // indexes of kGroupTopics

// The clients' metadata of a topic. It has no partitions until they have seen it.
struct KnownTopic {
  Uuid id;
  int32_t partitions = 0;
  bool operator==(const KnownTopic&) const = default;
};
using KnownTopics = std::array<KnownTopic, kGroupTopics.size()>;

inline std::string_view group_topic_name(int32_t topic) {
  return kGroupTopics.at(static_cast<size_t>(topic));
}

// The name must be one of kGroupTopics.
int32_t group_topic_index(std::string_view name);

struct GroupContext {
  const ClientWorld& machine;
  GroupLedger ledger = {};
  KnownTopics topics = {};
  Destination coordinator = {Destination::Kind::kGroup, std::string(kGroupId)};
  int64_t accepted_commits = 0;
  bool calm = false;  // members no longer leave, crash, stall or change their subscriptions

  GroupTopicSet draw_subscription();
  std::set<GroupPartition> partitions_of(const GroupTopicSet& subscription) const;
  // For an error that the caller does not handle. It is a violation unless a retry may help.
  void expect_retriable(std::string_view request, ErrorCode error);
};

// A request without a response counts as timed out.
template <class Response>
ErrorCode error_in(const Response* response) {
  return response ? static_cast<ErrorCode>(response->error_code) : ErrorCode::kRequestTimedOut;
}

}  // namespace moldau::sim
