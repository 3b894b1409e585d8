// ElectionSender: sends Vote, BeginQuorumEpoch and EndQuorumEpoch requests, and passes the responses to the quorum. Owner: the control
// lane.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "raft/driver/cluster_check.h"

namespace moldau {

class ElectionSender {
 public:
  ElectionSender(RaftCore& core, ClusterCheck& cluster) : core_(core), cluster_(cluster) {}

  void send_vote(BrokerId to, const VoteRequest& asked);
  void send_begin_epoch(BrokerId to);
  void send_end_epoch(const ReplicaKey& to, const std::vector<ReplicaKey>& successors);

 private:
  ports::Peer* voter_peer(BrokerId id);
  template <class Request>
  ports::OnReply<Request> on_epoch_reply();

  RaftCore& core_;
  ClusterCheck& cluster_;
  std::map<BrokerId, std::unique_ptr<ports::Peer>> voter_peers_;
  std::map<BrokerId, ErrorCode> refused_votes_;  // the top-level error that was logged for each voter
};

}  // namespace moldau
