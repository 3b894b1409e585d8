// ClusterIdLookup: gets the cluster id from the quorum's leader, for an unformatted node whose metadata log has no record of
// the id. That is the case at each of Kafka's levels of metadata.version. Owner: the control lane.
//
// A voter usually has the id already, from the leader's Vote or BeginQuorumEpoch request. Any other node sends DescribeCluster.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "ports/peer.h"
#include "protocol/messages/describe_cluster.h"
#include "raft/driver/raft_driver.h"

namespace moldau::server {

class ClusterIdLookup {
 public:
  using Done = std::function<void(const Result<std::string>&)>;
  // Retries until a leader states the id, or refuses for a reason that lasts. `done` runs once, and may destroy the lookup.
  ClusterIdLookup(io::Lane& lane, const RaftDriver& raft, Done done);

 private:
  void attempt();
  void retry();
  void on_reply(const Result<ports::Replied<protocol::DescribeClusterResponse>>& reply);
  void finish(Result<std::string> id);
  std::optional<std::string> id_from_requests() const;

  io::Lane& lane_;
  const RaftDriver& raft_;
  Done done_;
  std::unique_ptr<ports::Peer> leader_;
  io::Timer timer_;
};

}  // namespace moldau::server
