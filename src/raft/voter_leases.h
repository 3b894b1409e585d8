// VoterLeases: which of two processes with one id is the voter. A static quorum lists only ids, so both would vote, and two
// majorities need not overlap. The one whose directory the leader has heard keeps the id until it falls silent. Pure.
#pragma once
#include <map>

#include "base/time.h"
#include "raft/replica_key.h"

namespace moldau {

class VoterLeases {
 public:
  // Takes or renews the lease of the voter's id. False if another directory holds it.
  bool renew(const ReplicaKey& voter, Instant now, Duration length) {
    if (voter.directory_id == Uuid()) return true;
    Lease& lease = leases_[voter.id];
    if (lease.directory != voter.directory_id && now < lease.until) return false;
    lease = {voter.directory_id, now + length};
    return true;
  }

 private:
  struct Lease {
    Uuid directory;
    Instant until = Instant::min();
  };
  std::map<BrokerId, Lease> leases_;
};

}  // namespace moldau
