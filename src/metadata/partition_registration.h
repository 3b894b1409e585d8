// PartitionRegistration: what the cluster has agreed about one partition. A value; changed only by replay.
//
// Invariants (of what planners write; replay takes what a log says)
//   P1  directories has as many elements as replicas, in the same order
//   P2  the ISR is a part of the replicas; the leader is in the ISR, or -1
//   P3  a change of the leader field, also to the same id, raises the leader epoch by one; any change raises
//   the partition
//       epoch by one
#pragma once
#include <vector>

#include "metadata/replica_list.h"
#include "protocol/metadata/partition_change_record.h"
#include "protocol/metadata/partition_record.h"

namespace moldau {

enum class LeaderRecoveryState : int8_t { kRecovered = 0, kRecovering = 1 };

inline constexpr int32_t kNoLeader = -1;
inline constexpr int32_t kNoLeaderChange = -2;   // PartitionChangeRecord's "as it is"
inline constexpr int8_t kNoRecoveryChange = -1;  // likewise
inline constexpr int8_t kNoSlackChange =
    -1;  // likewise, for slack and hand_over; in AlterPartition: a plain proposal

struct PartitionRegistration {
  ReplicaList replicas;  // in the order of preference
  ReplicaList isr;
  ReplicaList removing_replicas;  // of a reassignment in progress
  ReplicaList adding_replicas;
  ReplicaList elr;  // eligible leader replicas (KIP-966)
  ReplicaList
      last_known_elr;  // while nobody is eligible: the last leader; with slack: members that stopped uncleanly
  // A replica leaves both lists when it enters the ISR.
  ReplicaList in_conflict;   // they keep committed records that the leader lacks
  ReplicaList may_truncate;  // an unclean election has given up the committed records that only they have
  DirectoryList directories;
  BrokerId leader = kNoBroker;
  BrokerId last_leader = kNoBroker;  // only without a leader, and not always known then
  LeaderEpoch leader_epoch{0};
  PartitionEpoch partition_epoch{0};
  LeaderRecoveryState recovery_state = LeaderRecoveryState::kRecovered;
  int8_t slack = 0;  // how many clean members may lack a committed record (docs/internals/quorum-acks.md)
  bool hand_over = false;  // a preferred election waits for slack 0

  bool operator==(const PartitionRegistration&) const = default;
  bool has_leader() const { return leader.value >= 0; }
  bool is_reassigning() const { return !removing_replicas.empty() || !adding_replicas.empty(); }
  // With slack: the replicas that the leader has to account for, and those of them that have lost nothing.
  bool is_member(BrokerId id) const { return is_clean_member(id) || last_known_elr.contains(id); }
  bool is_clean_member(BrokerId id) const { return isr.contains(id) || elr.contains(id); }
  // The next leader is chosen from the members' log ends.
  bool awaits_log_ends() const { return slack > 0 && !has_leader(); }
  // Where the replica's log lies; kUnassignedDirectory if the broker isn't a replica.
  Uuid directory_of(BrokerId id) const;
  // False until a record names directories. Records below metadata.version 3.7-IV2 never do.
  bool has_directories() const;

  static PartitionRegistration from_record(const protocol::PartitionRecord& record);
  // Applies what the record names. `record` is of this partition.
  void apply(const protocol::PartitionChangeRecord& record);
  // With everything but topic and index filled in, as a snapshot or a creation has it.
  protocol::PartitionRecord to_record(Uuid topic_id, PartitionId partition) const;
};

}  // namespace moldau
