// QuorumProbe: asks controllers for the epoch and the leader of their quorum. It sends a Fetch without a replica id, which changes
// nothing there, and which Apache Kafka's controllers respond to as well. Owner: `lane`.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ports/peer.h"
#include "raft/epoch_leader.h"

namespace moldau::server {

struct ProbedController {
  io::Endpoint at;
  Result<EpochLeader> quorum;
};

// "a:9093 has no leader in epoch 4; b:9093 does not respond (...)"
std::string describe_responses(const std::vector<ProbedController>& controllers);

// For a sole voter before its first election, whose log ends in `own` epoch: refuses if a controller knows another quorum of
// this cluster, unless that is the one which a recovery replaces.
Status check_no_other_quorum(const std::vector<ProbedController>& controllers, LeaderEpoch own);

// For a sole voter that restarts: refuses if a controller names a leader that was elected without this disk, which is then an
// earlier copy.
Status check_no_later_leader(const std::vector<ProbedController>& controllers, const EpochLeader& known);

class QuorumProbe {
 public:
  using Done = std::function<void(const std::vector<ProbedController>&)>;
  // `controllers` is not empty. `done` runs once, and may destroy the probe.
  QuorumProbe(io::Lane& lane, ports::PeersPort& peers, const std::vector<io::Endpoint>& controllers,
              const std::optional<std::string>& cluster_id, Duration timeout, Done done);

 private:
  std::vector<std::unique_ptr<ports::Peer>> peers_;
  std::vector<ProbedController> results_;
  size_t outstanding_;
  Done done_;
  io::Timer report_;
};

}  // namespace moldau::server
