// Ranks the reported logs of a partition without a leader ("The best log" in docs/internals/elections.md). Pure.
//
// Invariants
//   known complete  if `complete` is set, the best log has every committed record of that one
//   longest wins    no log that could lead, and that the ranking may take, continues the best one
#pragma once
#include <vector>

#include "controller/election/election_reports.h"

namespace moldau {

// The pointers lead into the reports.
struct LogRanking {
  // A clean member that can lead, and that has every committed record by the metadata. Null: the election is unclean.
  // This is not the log's status: a synced replica is kUnverified after a power loss, and still has those records.
  const ReplicaReport* complete = nullptr;
  bool verified = false;                          // that does not rest on one log which may be an old copy
  const ReplicaReport* best = nullptr;            // among the reported replicas that can lead now
  std::vector<const ReplicaReport*> better = {};  // reported logs that would beat it, but cannot lead now
};

LogRanking rank_logs(const ElectionReports& reports);

}  // namespace moldau
