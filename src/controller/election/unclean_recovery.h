// The election of a partition of which no available replica is known to be complete: the best reported log leads. KIP-966
// calls this unclean recovery; docs/internals/elections.md has the reasoning. Pure.
//
// Invariants
//   best log        the winner has every record of the longest member that it was compared with, and no other compared log
//                   continues the winner's
//   no proven loss  without consent, no log that ends below a reported high watermark leads while a replica is absent
#pragma once
#include <optional>
#include <vector>

#include "controller/election/compared_replicas.h"

namespace moldau {

class UncleanRecovery {
 public:
  enum class Consent {
    kNone,
    kConfigured,  // unclean.leader.election.enable
    kRequested,   // ElectLeaders
  };
  using Replica = ComparedReplica;

  // `partition` has no leader, and compares_logs().
  UncleanRecovery(const ControllerView& view, const TopicPartition& which,
                  const PartitionRegistration& partition);

  // Too few members are clean for a clean election, whichever brokers return.
  bool is_inevitable() const;
  // A replica that could lead has not reported. That normally lasts for one heartbeat.
  bool awaits_active_broker() const;
  // Every copy of a committed record may be on disks that brokers started without. Only the operator knows if such a disk is
  // gone or just not mounted.
  bool may_be_on_missing_disks() const;
  // Null: the election has to wait.
  const Replica* winner(Consent consent, Instant now) const;
  // Of all that have reported; null if none has.
  const Replica* best() const { return best_of(false); }
  const Replica* best_electable() const { return best_of(true); }
  // An active broker that could start the partition again without records. Null if there is none.
  const Replica* without_log() const;
  const std::vector<Replica>& replicas() const { return replicas_; }

 private:
  const Replica* best_of(bool only_electable) const;
  const Replica* automatic_winner(Instant now) const;
  bool has_waited_with(Consent consent, Instant now) const;
  bool awaits_running_broker(Instant now) const;

  const ControllerView& view_;
  const TopicImage& topic_;
  const PartitionRegistration& partition_;
  std::optional<Instant> first_report_;
  std::vector<Replica> replicas_;
};

}  // namespace moldau
