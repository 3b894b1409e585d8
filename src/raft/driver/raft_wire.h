// What the quorum's messages have in common on the wire.
#pragma once
#include <string>
#include <type_traits>
#include <vector>

#include "base/cluster_metadata.h"
#include "protocol/message.h"
#include "raft/voter_set.h"

namespace moldau {

// The metadata log is named by its id, and how far it is committed is answered at once, from these on.
inline constexpr protocol::VersionRange kRaftFetchVersions{17, 18};

// As the leader epoch of Fetch or FetchSnapshot: the sender repairs its log, so a controller responds even if it isn't the leader.
inline constexpr LeaderEpoch kAnyReplicaEpoch{-100};

inline std::string raft_client_id(BrokerId node) {
  return "raft-client-" + std::to_string(node.value);
}

// The one partition of a response whose whole is no error; null otherwise.
template <class Response>
auto* only_partition(const Response& response) {
  using Partition = std::remove_reference_t<decltype(response.topics[0].partitions[0])>;
  const bool whole =
      response.error_code == 0 && response.topics.size() == 1 && response.topics[0].partitions.size() == 1;
  return whole ? &response.topics[0].partitions[0] : static_cast<Partition*>(nullptr);
}

// Where the leader is, as a response's node_endpoints say it; empty: they don't.
template <class Response>
std::vector<VoterEndpoint> endpoints_of(const Response& response, BrokerId leader) {
  std::vector<VoterEndpoint> out;
  for (const auto& node : response.node_endpoints)
    if (BrokerId(node.node_id) == leader)
      out.push_back({{}, std::string(node.host), static_cast<uint16_t>(node.port)});
  return out;
}

}  // namespace moldau
