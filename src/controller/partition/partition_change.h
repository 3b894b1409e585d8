// The one PartitionChangeRecord that brings a partition from what it is to what an operation wants, its
// election included.
//
// A reassignment (KIP-455) goes: replicas := target ++ removing, adding and removing noted ► the added ones
// join the ISR ► replicas and ISR := those without removing. The last step comes with whichever change first
// leaves an ISR that has all that are added, and the whole target where fewer are added than removed; it may be
// the first one. Until then the old replicas are stored, so that a new controller goes on where the last one
// stopped.
//
// Eligible leader replicas (KIP-966): members that leave an ISR below min.insync.replicas stay eligible, unless
// they come back from an unclean shutdown; the leader that a partition loses is noted while it has none.
//
// Invariants
//   C1  no record if nothing would change
//   C2  the record keeps P1-P3 of partition_registration.h
//   C3  an ISR becomes empty only with eligible leader replicas on, or when a cancelled reassignment removes all of it
//   C4  ISR and eligible leader replicas have no member in common
//   C5  a reassignment removes no broker while every in-sync replica that stays may have damaged records, and none that is in conflict
#pragma once
#include <functional>
#include <optional>

#include "base/ids.h"
#include "controller/partition/leader_selectors.h"
#include "metadata/features.h"

namespace moldau {

// Who is to have a partition, of a reassignment also who comes and goes.
struct ReplicaAssignment {
  ReplicaList replicas;
  ReplicaList removing;
  ReplicaList adding;
};

struct PartitionTarget {
  TopicPartition which;
  const PartitionRegistration& partition;
  Acceptable acceptable;
  Election election = Election::kOnline;
  std::optional<ReplicaList> isr = std::nullopt;  // nullopt: as it is; so with all that follow
  std::optional<ReplicaAssignment> assignment = std::nullopt;
  std::optional<LeaderRecoveryState> recovery_state = std::nullopt;
  struct Directory {
    BrokerId broker;
    Uuid id;
  };
  std::optional<Directory> directory = std::nullopt;    // of one replica
  std::function<Uuid(BrokerId)> directory_of_new = {};  // needed with an assignment
  bool elr_enabled = false;
  size_t quorum_size = 0;  // k, whatever the replication factor is; 0: the topic has no quorum.required.acks
  size_t min_isr = 1;      // effective: not above the replication factor; or kMinIsrByReplicas
  BrokerId unclean_shutdown = kNoBroker;  // may have lost records: not eligible
  // Quorum acknowledgements; slack_change.h has the rules.
  std::optional<int8_t> slack = std::nullopt;    // the leader proposes it together with `isr`
  std::optional<Elected> winner = std::nullopt;  // of an election from log ends
  // If so, an election needs a `winner`, unless a replica takes over from a leader in the same ISR. A function, because few
  // changes need to know.
  std::function<bool()> compares_logs = [] { return false; };
  std::optional<ReplicaList> in_conflict = std::nullopt;
  std::optional<ReplicaList> may_truncate = std::nullopt;
  // See DamageReports.
  std::function<bool(BrokerId)> damaged = [](BrokerId) { return false; };
  std::function<bool(BrokerId)> may_be_damaged = [](BrokerId) { return false; };
  std::function<bool(BrokerId)> unfit = [](BrokerId) { return false; };  // see is_unfit()

  // The replicas that an election passes over if it has a choice.
  auto avoided() const {
    return [this](BrokerId id) { return damaged(id) || unfit(id); };
  }
};

// Without eligible leader replicas the last member stays in the ISR even if it may have lost records. RECOVERING says so.
inline bool is_isr_suspect(const PartitionRegistration& p) {
  return !p.has_leader() && p.isr.size() == 1 && p.slack == 0 &&
         p.recovery_state == LeaderRecoveryState::kRecovering;
}

std::optional<protocol::PartitionChangeRecord> change_partition(const PartitionTarget& target,
                                                                const MetadataVersion& version);

}  // namespace moldau
