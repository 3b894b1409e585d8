#include "metadata/partition_registration.h"

#include <utility>

namespace moldau {
namespace {

// Kafka before directories (metadata.version 3.7-IV2): the broker tells where the replica is.
DirectoryList as_many(const std::vector<Uuid>& directories, size_t replicas) {
  return DirectoryList(directories.empty() ? std::vector<Uuid>(replicas, kMigratingDirectory) : directories);
}

std::optional<std::vector<int32_t>> if_any(const ReplicaList& ids) {
  if (ids.empty()) return std::nullopt;
  return ids.to_vector();
}

}  // namespace

Uuid PartitionRegistration::directory_of(BrokerId id) const {
  for (size_t i = 0; i < replicas.size() && i < directories.size(); ++i)
    if (replicas[i] == id) return directories[i];
  return kUnassignedDirectory;
}

bool PartitionRegistration::has_directories() const {
  for (size_t i = 0; i < directories.size(); ++i)
    if (directories[i] != kMigratingDirectory) return true;
  return false;
}

PartitionRegistration PartitionRegistration::from_record(const protocol::PartitionRecord& record) {
  PartitionRegistration p;
  p.replicas = ReplicaList(record.replicas);
  p.isr = ReplicaList(record.isr);
  p.removing_replicas = ReplicaList(record.removing_replicas);
  p.adding_replicas = ReplicaList(record.adding_replicas);
  if (record.eligible_leader_replicas) p.elr = ReplicaList(*record.eligible_leader_replicas);
  if (record.last_known_elr) p.last_known_elr = ReplicaList(*record.last_known_elr);
  if (record.in_conflict) p.in_conflict = ReplicaList(*record.in_conflict);
  if (record.may_truncate) p.may_truncate = ReplicaList(*record.may_truncate);
  p.directories = as_many(record.directories, record.replicas.size());
  p.leader = BrokerId(record.leader);
  p.leader_epoch = LeaderEpoch(record.leader_epoch);
  p.partition_epoch = PartitionEpoch(record.partition_epoch);
  p.recovery_state = static_cast<LeaderRecoveryState>(record.leader_recovery_state);
  p.last_leader = BrokerId(record.last_leader);
  p.slack = record.slack;
  p.hand_over = record.hand_over;
  return p;
}

void PartitionRegistration::apply(const protocol::PartitionChangeRecord& record) {
  if (record.replicas) replicas = ReplicaList(*record.replicas);
  if (record.directories || !has_directories())
    directories = as_many(record.directories.value_or(std::vector<Uuid>()), replicas.size());
  const ReplicaList former_isr = record.isr ? std::exchange(isr, ReplicaList(*record.isr)) : isr;
  const auto stays_listed = [&](int32_t number) {
    const BrokerId id(number);
    return replicas.contains(id) && (former_isr.contains(id) || !isr.contains(id));
  };
  in_conflict = record.in_conflict ? ReplicaList(*record.in_conflict) : in_conflict.where(stays_listed);
  may_truncate = record.may_truncate ? ReplicaList(*record.may_truncate) : may_truncate.where(stays_listed);
  if (record.removing_replicas) removing_replicas = ReplicaList(*record.removing_replicas);
  if (record.adding_replicas) adding_replicas = ReplicaList(*record.adding_replicas);
  if (record.eligible_leader_replicas) elr = ReplicaList(*record.eligible_leader_replicas);
  if (record.last_known_elr) last_known_elr = ReplicaList(*record.last_known_elr);
  if (record.leader != kNoLeaderChange) {
    leader = BrokerId(record.leader);
    ++leader_epoch;
  }
  if (has_leader() || record.last_leader != kNoLeader) last_leader = BrokerId(record.last_leader);
  if (record.leader_recovery_state != kNoRecoveryChange)
    recovery_state = static_cast<LeaderRecoveryState>(record.leader_recovery_state);
  if (record.slack != kNoSlackChange) slack = record.slack;
  if (record.hand_over != kNoSlackChange) hand_over = record.hand_over != 0;
  ++partition_epoch;
}

protocol::PartitionRecord PartitionRegistration::to_record(Uuid topic_id, PartitionId partition) const {
  protocol::PartitionRecord record;
  record.partition_id = partition.value;
  record.topic_id = topic_id;
  record.replicas = replicas.to_vector();
  record.isr = isr.to_vector();
  record.removing_replicas = removing_replicas.to_vector();
  record.adding_replicas = adding_replicas.to_vector();
  record.leader = leader.value;
  record.leader_recovery_state = static_cast<int8_t>(recovery_state);
  record.leader_epoch = leader_epoch.value;
  record.partition_epoch = partition_epoch.value;
  record.directories = directories.to_vector();
  record.eligible_leader_replicas = if_any(elr);
  record.last_known_elr = if_any(last_known_elr);
  record.in_conflict = if_any(in_conflict);
  record.may_truncate = if_any(may_truncate);
  record.last_leader = last_leader.value;
  record.slack = slack;
  record.hand_over = hand_over;
  return record;
}

}  // namespace moldau
