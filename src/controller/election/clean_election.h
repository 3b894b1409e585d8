// The election of a partition without a leader, of which a replica is known to be complete (docs/internals/elections.md). Pure.
//
// Invariants
//   known complete  the winner is complete by its standing in the metadata, or has the log of such a replica
//   longest wins    no reported log that is known complete, and could lead, continues the winner's
#pragma once
#include <functional>
#include <vector>

#include "controller/election/compared_replicas.h"

namespace moldau {

class CleanElection {
 public:
  // `partition` has no leader, elects_from_logs(), and has no refuted replica among its clean members. `avoided`: as for the
  // selectors.
  CleanElection(const ControllerView& view, const TopicPartition& which,
                const PartitionRegistration& partition, const std::function<bool(BrokerId)>& avoided);
  CleanElection(const CleanElection&) = delete;
  CleanElection& operator=(const CleanElection&) = delete;

  // Null while no replica is known to be complete.
  const ComparedReplica* candidate() const { return candidate_; }
  // Replicas that may have a better log than the candidate. It wins once there is none.
  std::vector<const ComparedReplica*> awaited(Instant now) const;

 private:
  enum class Confirmation : uint8_t { kNone, kWeak, kFull };  // of the complete replica's log end

  bool is_better(const ComparedReplica& a, const ComparedReplica& b,
                 const std::function<bool(BrokerId)>& avoided) const;
  bool is_as_complete(const ComparedReplica& replica) const;
  bool relies_on_claim() const;
  Confirmation confirmation() const;
  bool lacks_spare_member() const;

  const ControllerView& view_;
  const PartitionRegistration& partition_;
  std::vector<ComparedReplica> replicas_;
  const ComparedReplica* complete_ = nullptr;  // by its standing
  const ComparedReplica* candidate_ = nullptr;
};

}  // namespace moldau
