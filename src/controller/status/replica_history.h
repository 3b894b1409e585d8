// The transitions of one partition's replicas. Pure.
//
// A replica's state is not stored, so they are derived on request: the partition's records and the changes of its brokers are
// replayed together.
#pragma once
#include <vector>

#include "controller/partition/replica_states.h"
#include "controller/state/controller_view.h"
#include "controller/status/transition_ring.h"

namespace moldau {

struct ReplicaChange {
  BrokerId broker;
  std::vector<ReplicaState>
      states;  // the state before, and each one that followed; those of a deletion as far as it has got
};

struct HistoryEntry : Transition {
  std::vector<ReplicaChange> replicas;
};

// `changes` is the result of TransitionRing::of(), and `now` is the partition in the view's image, if it exists.
// A broker's record gets an entry of its own only if it changes a replica, and the same operation has not changed the partition.
std::vector<HistoryEntry> with_replica_changes(const ControllerView& view,
                                               const std::vector<Transition>& changes, TopicPartition which,
                                               const PartitionRegistration* now);

}  // namespace moldau
