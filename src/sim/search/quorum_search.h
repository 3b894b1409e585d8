// An exhaustive search of quorum acknowledgements over the real Leader and the real controller planners, for one partition.
// Every order of these steps is tried: appends, fetches, truncations, proposals and their responses, fencing, reports,
// elections, brokers that apply metadata late, and crashes that lose any suffix of a log. From every state, OutageCheck
// takes all brokers down.
#pragma once
#include <cstdint>
#include <span>
#include <string>

namespace moldau::sim {

struct SearchBounds {
  int replicas = 3;
  int k = 2;  // 0: an ordinary topic with min.insync.replicas=2
  int8_t first_slack = 0;
  int records = 1;  // appended in all
  int changes = 3;  // of the partition, by the controller
  int fencings = 1;
  int crashes = 0;  // fewer than k
};

struct SearchResult {
  int64_t states = 0;
  int64_t commits_after_election = 0;  // states in which a later leader has committed a record of its own
  int64_t decisive_elections = 0;      // see OutageCheck
  std::string violation;               // empty: none; otherwise the invariant and a shortest way there
};

// The bounds that the tests search.
std::span<const SearchBounds> quorum_search_bounds();
SearchResult search_quorum_acks(const SearchBounds& bounds);

}  // namespace moldau::sim
