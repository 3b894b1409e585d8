// The partition assignors that the leader of a classic consumer group runs, under the names of Kafka's clients.
#pragma once
#include <array>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/groups.h"

namespace moldau::client {

inline constexpr std::array<std::string_view, 3> kAssignors = {"range", "roundrobin", "cooperative-sticky"};

struct Subscription {
  std::set<std::string> topics;
  std::vector<TopicPartitionName> owned;  // partitions that a cooperative member is still reading
  int32_t generation = -1;                // in which it got them
};

using PartitionCounts = std::map<std::string, int32_t>;  // by topic
using MemberAssignments = std::vector<std::set<TopicPartitionName>>;

// One assignment for each member, in their order. `assignor` is one of kAssignors.
// cooperative-sticky leaves a partition unassigned while it moves: its owner revokes it and rejoins (KIP-429).
MemberAssignments assign_partitions(std::string_view assignor, std::span<const Subscription> members,
                                    const PartitionCounts& counts);

}  // namespace moldau::client
