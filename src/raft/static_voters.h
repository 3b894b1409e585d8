// Compares the voters of a static quorum with those of its leader. Nodes with different lists count different majorities, so they
// can elect two leaders. Pure.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "raft/voter_set.h"

namespace moldau {

// `of_leader`: as DescribeQuorum lists them. Only the voters of a dynamic quorum have directory ids. Their list replaces
// the configured one as soon as this node has fetched it.
inline bool agrees_with_leader(const VoterSet& configured, const std::vector<ReplicaKey>& of_leader) {
  if (std::ranges::any_of(of_leader, [](const ReplicaKey& key) { return key.directory_id != Uuid(); }))
    return true;
  return of_leader.size() == configured.size() && std::ranges::all_of(of_leader, [&](const ReplicaKey& key) {
           return configured.find(key.id) != nullptr;
         });
}

inline std::string join_node_ids(const std::vector<BrokerId>& ids) {
  std::string text;
  for (const BrokerId id : ids) text += (text.empty() ? "" : ",") + std::to_string(id.value);
  return text;
}

}  // namespace moldau
