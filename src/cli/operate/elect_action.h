// `moldau elect preferred | unclean`.
#pragma once
#include "cli/session.h"
#include "operations/operate/election_scope.h"

namespace moldau::cli {

enum class ElectionType : int8_t { kPreferred = 0, kUnclean = 1 };  // as in ElectLeaders

// Prints the partitions that got a new leader. A partition that needs no election is no error.
Status elect_leaders(Session& session, ElectionType type, const ElectionScope& scope);
// Prints the replicas of each partition without a leader: which one would lead, and what the others would lose.
Status preview_unclean_elections(Session& session, const ElectionScope& scope);

// All topics. Fails if the scope names one that ACLs hide, which would otherwise pass for missing.
Result<std::vector<TopicInfo>> topics_for_election(Cluster& cluster, const ElectionScope& scope);

}  // namespace moldau::cli
