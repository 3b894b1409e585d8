// The replica state machine: where one broker stands with one partition. Not stored either: it follows from
// the image; the three states of a deletion are known only to the broker that deletes.
#pragma once
#include <optional>
#include <string_view>

#include "metadata/cluster_image.h"

namespace moldau {

enum class ReplicaState {
  kNonExistent,         // not assigned, no log
  kNew,                 // assigned by a reassignment, not yet in the ISR: follows, can't lead
  kOnline,              // its broker is active, its directory online
  kOffline,             // its broker is fenced, shutting down or unknown, or its directory failed
  kDeletionStarted,     // no longer assigned, its broker deletes the log
  kDeletionSuccessful,  // the log is gone
  kDeletionIneligible,  // no longer assigned, its broker is down: it will set the log aside when it is back
};

struct ReplicaTransition {
  ReplicaState from;
  ReplicaState to;
  std::string_view when;
  std::string_view records;
  std::string_view replaces;
};

inline constexpr ReplicaTransition kReplicaTransitions[] = {
    {ReplicaState::kNonExistent, ReplicaState::kNew,
     "its partition is created, a reassignment adds it, or it fills a placeholder",
     "Partition, PartitionChange(replicas, adding)", "LeaderAndIsr"},
    {ReplicaState::kNew, ReplicaState::kOnline, "it joins the ISR; at once if no reassignment has added it",
     "PartitionChange(isr)", ""},
    {ReplicaState::kOnline, ReplicaState::kNew, "it leaves the ISR during its reassignment",
     "PartitionChange(isr)", ""},
    {ReplicaState::kNew, ReplicaState::kOffline, "its broker is fenced or shuts down, or it is removed",
     "BrokerRegistrationChange, RemoveTopic, PartitionChange(replicas)", "StopReplica"},
    {ReplicaState::kOffline, ReplicaState::kOnline, "its broker is unfenced",
     "BrokerRegistrationChange(unfence)", "LeaderAndIsr, UpdateMetadata"},
    {ReplicaState::kOffline, ReplicaState::kNew, "its broker is unfenced before it ever joined the ISR",
     "BrokerRegistrationChange(unfence)", "LeaderAndIsr, UpdateMetadata"},
    {ReplicaState::kOnline, ReplicaState::kOffline, "its broker is fenced or shuts down, or it is removed",
     "BrokerRegistrationChange, RemoveTopic, PartitionChange(isr, replicas)", "StopReplica, LeaderAndIsr"},
    {ReplicaState::kOffline, ReplicaState::kDeletionStarted, "it is removed, and its broker is active",
     "RemoveTopic, PartitionChange(replicas)", "StopReplica(delete)"},
    {ReplicaState::kOffline, ReplicaState::kDeletionIneligible, "it is removed, and its broker is down",
     "RemoveTopic, PartitionChange(replicas)", ""},
    {ReplicaState::kDeletionStarted, ReplicaState::kDeletionIneligible,
     "its broker goes down before it has applied the removal", "BrokerRegistrationChange", ""},
    {ReplicaState::kDeletionStarted, ReplicaState::kDeletionSuccessful, "its broker has applied the removal",
     "", ""},
    {ReplicaState::kDeletionSuccessful, ReplicaState::kNonExistent, "at once", "", ""},
    {ReplicaState::kDeletionIneligible, ReplicaState::kNonExistent, "its broker returns and removes the log",
     "", "StopReplica(delete)"},
};

constexpr std::string_view name_of(ReplicaState state) {
  constexpr std::string_view kNames[] = {"NonExistentReplica",
                                         "NewReplica",
                                         "OnlineReplica",
                                         "OfflineReplica",
                                         "ReplicaDeletionStarted",
                                         "ReplicaDeletionSuccessful",
                                         "ReplicaDeletionIneligible"};
  return kNames[static_cast<int>(state)];
}

constexpr const ReplicaTransition* find_transition(ReplicaState from, ReplicaState to) {
  for (const ReplicaTransition& t : kReplicaTransitions)
    if (t.from == from && t.to == to) return &t;
  return nullptr;
}

// The state that a replica passes through inside one record, if the table has no direct transition. As in Kafka's controller, a
// replica begins as NewReplica, and is an OfflineReplica before it is deleted.
constexpr std::optional<ReplicaState> state_between(ReplicaState from, ReplicaState to) {
  if (from == to || find_transition(from, to)) return std::nullopt;
  return from == ReplicaState::kNonExistent ? ReplicaState::kNew : ReplicaState::kOffline;
}

constexpr bool is_possible_in_one_record(ReplicaState from, ReplicaState to) {
  const std::optional<ReplicaState> between = state_between(from, to);
  return !between || (find_transition(from, *between) && find_transition(*between, to));
}

// Of a replica that has just left the assignment. `broker` is null if it is not registered.
inline ReplicaState state_after_removal(const BrokerRegistration* broker) {
  return broker && broker->is_active() ? ReplicaState::kDeletionStarted : ReplicaState::kDeletionIneligible;
}

// Of an assigned replica. `is_joining`: a reassignment adds it, and it is not in the ISR.
inline ReplicaState assigned_state(const BrokerRegistration* broker, Uuid directory, bool is_joining) {
  if (!broker || !broker->is_active() || !broker->has_online_dir(directory)) return ReplicaState::kOffline;
  return is_joining ? ReplicaState::kNew : ReplicaState::kOnline;
}

// As far as the image tells it: non-existent, new, online or offline. A placeholder is always offline.
inline ReplicaState state_of(const ClusterImage& image, const PartitionRegistration* partition,
                             BrokerId broker) {
  if (!partition || !partition->replicas.contains(broker)) return ReplicaState::kNonExistent;
  return assigned_state(image.broker(broker), partition->directory_of(broker),
                        partition->adding_replicas.contains(broker) && !partition->isr.contains(broker));
}

}  // namespace moldau
