// RaftChannel: opens this node's connections to quorum members, and counts their traffic. Owner: the control lane.
#pragma once
#include <memory>

#include "io/lane.h"
#include "ports/peer.h"
#include "raft/raft_metrics.h"

namespace moldau {

class RaftChannel {
 public:
  // `peers` may be null if this node is the only voter.
  RaftChannel(io::Lane& lane, ports::PeersPort* peers, BrokerId self)
      : lane_(lane), peers_(peers), self_(self) {}

  // Opens `peer` if it is null, and otherwise moves it to that address.
  ports::Peer& connect(std::unique_ptr<ports::Peer>& peer, const io::Endpoint& at);
  const metrics::RaftChannelCounts& counts() const { return *counts_; }

 private:
  io::Lane& lane_;
  ports::PeersPort* peers_;
  BrokerId self_;
  std::shared_ptr<metrics::RaftChannelCounts> counts_ = std::make_shared<metrics::RaftChannelCounts>();
};

}  // namespace moldau
