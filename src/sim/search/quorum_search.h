// An exhaustive search of quorum acknowledgements over the real Leader and the real controller planners, for one partition.
// Every order of these steps is tried: appends, fetches, truncations, proposals and their responses, fencing, reports,
// elections, brokers that apply metadata late, and crashes that lose any suffix of a log. From every state, OutageCheck
// takes all brokers down.
//
// With `bad_replica`, one broker also restarts with any prefix of its log and any high watermark, and claims a clean stop. The
// followers then defend their records, and conflicts are reported (docs/internals/trusted-logs.md). In place of I3, Q1 and Q2:
//   best present log  an election takes a complete replica, if an intact one is on an active broker
//   one history       otherwise the leader may lack records; only then can another one be committed in their place
//   consent to lose   no replica is permitted to truncate what it knows as committed
#pragma once
#include <array>
#include <cstdint>
#include <span>
#include <string>

namespace moldau::sim {

struct SearchBounds {
  int replicas = 3;
  int k = 2;  // 0: an ordinary topic with min.insync.replicas=2
  int first_slack = 0;
  int records = 1;  // appended in all
  int changes = 3;  // of the partition, by the controller
  int fencings = 1;
  int crashes = 0;  // fewer than k
  bool bad_replica = false;
  int first_fenced = 0;  // the last so many brokers are fenced at the start, from the last one on
  std::array<int, 3> first_records{};  // on each broker; those of broker 2 are committed
};

struct SearchResult {
  int64_t states = 0;
  int64_t commits_after_election = 0;  // states in which a later leader has committed a record of its own
  int64_t decisive_elections = 0;      // see OutageCheck
  int64_t rescues = 0;    // states in which a complete leader has replaced one that lacked committed records
  std::string violation;  // empty: none; otherwise the invariant and a shortest way there
};

// The bounds that the tests search.
std::span<const SearchBounds> quorum_search_bounds();
std::span<const SearchBounds> slow_search_bounds();  // in which a bad replica also appends
SearchResult search_quorum_acks(const SearchBounds& bounds);

}  // namespace moldau::sim
