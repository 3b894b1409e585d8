// ClusterCheck: rejects nodes of other clusters, and finds out the cluster of a node that rejects this one. Both sides log both ids.
// It also keeps a static voter from following a leader that has other voters.
// Owner: the control lane.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "raft/driver/raft_core.h"

namespace moldau {

// What a request says about its sender.
struct RaftSender {
  BrokerId id = kNoBroker;
  std::optional<std::string> cluster_id;
  bool knows_own_levels = false;  // of metadata.version: it is a Moldau node
  std::optional<OffsetAndEpoch> log_end;
};

class ClusterCheck {
 public:
  explicit ClusterCheck(RaftCore& core) : core_(core) {}

  // INCONSISTENT_CLUSTER_ID if the request must be rejected.
  ErrorCode check(const RaftSender& sender);
  // The peer has responded with INCONSISTENT_CLUSTER_ID, which doesn't name its cluster.
  void on_refused_by(ports::Peer& peer);
  void on_accepted() { refused_by_.clear(); }
  const std::string& refused_by() const { return refused_by_; }

  // Whether this node may use the responses of `leader`. A static voter may not until it has compared its voters with a leader's,
  // once after each start. A difference is a fault.
  bool check_voters(ports::Peer& leader);

 private:
  enum class Voters : uint8_t { kUnchecked, kRequested, kChecked };

  void on_leader_voters(BrokerId leader, const std::vector<ReplicaKey>& voters);

  RaftCore& core_;
  std::set<std::pair<BrokerId, std::string>> logged_;  // rejected nodes and their cluster ids
  std::string refused_by_;
  Instant next_lookup_{};
  Voters voters_ = Voters::kUnchecked;
};

}  // namespace moldau
