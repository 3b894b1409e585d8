// The partitions that `moldau elect` names, in batches that each fit one ElectLeaders request. Pure.
#pragma once
#include <string>
#include <vector>

#include "client/topics.h"
#include "protocol/messages/elect_leaders.h"

namespace moldau::client {

struct ElectionScope {
  std::vector<std::string> topics;
  std::vector<int32_t> partitions;  // of the one topic; empty: all
  bool all = false;
};

// INVALID_REQUEST: the options contradict each other, or name nothing.
Status check_scope(const ElectionScope& scope);

// A controller refuses a request that would write more than 10,000 records.
inline constexpr size_t kMaxElectionsPerRequest = 1000;

// The requests point into `topics`, which are all topics of the cluster. UNKNOWN_TOPIC_OR_PARTITION names what is missing.
Result<std::vector<protocol::ElectLeadersRequest>> election_requests(const std::vector<TopicInfo>& topics,
                                                                     const ElectionScope& scope);

}  // namespace moldau::client
