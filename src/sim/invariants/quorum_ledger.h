// QuorumLedger: the controllers' elections: I1 (one leader a raft epoch), I3 (a leader has all that is committed), I10 (what was
// decided and could be said is there after a restart), and that a leader whom no majority follows gives up (check-quorum).
#pragma once
#include <map>
#include <optional>

#include "raft/driver/raft_driver.h"
#include "sim/invariants/invariant_report.h"

namespace moldau::sim {

class RareEvents;

class QuorumLedger {
 public:
  // `fetch_timeout`: of these clusters. A leader that hears nobody goes after three halves of it.
  QuorumLedger(InvariantReport& report, RareEvents& rare, Duration fetch_timeout)
      : report_(report), rare_(rare), outdated_leader_may_last_(3 * fetch_timeout) {}
  // After an event of that node.
  void lost_disk(int node) { nodes_.erase(node); }
  void look(int node, uint64_t incarnation, const RaftDriver& raft, Instant now);
  // Some node has replayed the metadata log up to there: it is committed.
  void committed(OffsetAndEpoch end) {
    if (end.offset > committed_.offset) committed_ = end;
  }
  LeaderEpoch highest_epoch() const { return highest_; }

 private:
  struct Node {
    uint64_t incarnation = 0;
    LeaderEpoch epoch{-1};
    Quorum::Role role = Quorum::Role::kUnattached;
    // As of the last moment at which nothing waited for the disk.
    LeaderEpoch durable_epoch{-1};
    std::optional<ReplicaKey> durable_vote;
    // It leads although another leads in a later epoch: since when, and when that was seen last.
    std::optional<Instant> outdated_since;
    Instant looked_at{};
  };
  void check_outdated(int node, Node& known, Instant now);
  void begins(int node, Node& known, const Quorum& quorum);

  InvariantReport& report_;
  RareEvents& rare_;
  const Duration outdated_leader_may_last_;  // what it may take, and as much again
  std::map<int, Node> nodes_;
  struct Led {
    int node = 0;
    uint64_t incarnation = 0;
  };
  std::map<LeaderEpoch, Led> leaders_;
  LeaderEpoch highest_{-1};
  OffsetAndEpoch committed_{Offset(0), kNoLeaderEpoch};
};

}  // namespace moldau::sim
