// TransitionRing: the last changes of partitions and brokers, with their causes and the record of each. In memory, of one
// term of the controller: it begins empty. Bounded over all partitions together, so an event that touches very many pushes
// the oldest out. Pure. Owner: the controller's lane.
//
// About 400 bytes an entry, taken as they are needed; a full ring allocates nothing for records of the usual size.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"
#include "controller/partition/partition_states.h"
#include "controller/status/operation.h"
#include "metadata/cluster_image.h"

namespace moldau {

// What a person asks about a partition.
struct PartitionShape {
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch{-1};
  ReplicaList replicas, isr, adding, removing;
  DirectoryList directories;

  PartitionShape() = default;
  explicit PartitionShape(const PartitionRegistration& p)
      : leader(p.leader),
        leader_epoch(p.leader_epoch),
        replicas(p.replicas),
        isr(p.isr),
        adding(p.adding_replicas),
        removing(p.removing_replicas),
        directories(p.directories) {}
};

// A change that can take a broker's replicas offline or bring them back. It is stored once, however many replicas those are.
struct BrokerChange {
  BrokerId id;
  BrokerRegistration before,
      after;  // only the fields that replica states depend on; fenced if it is not registered
};

struct Transition {
  TopicPartition which;  // partition -1: all of a topic that was deleted
  Offset offset;         // of the record
  WallMs at = 0;
  Cause cause;
  PartitionState from = PartitionState::kNonExistent;  // unknown where a topic was deleted
  PartitionState to = PartitionState::kNonExistent;
  PartitionShape before, after;
  std::string topic;                           // its name, if it was deleted
  std::string record;                          // as the log has it
  std::shared_ptr<const BrokerChange> broker;  // null: the record changes a partition
};

class TransitionRing {
 public:
  static constexpr size_t kMost = 8192;

  // The record whose changes are noted next; it stays valid as long as they are.
  void begin(Bytes record, Offset offset, WallMs at, const Cause& cause) {
    record_ = record, offset_ = offset, at_ = at, cause_ = cause;
  }
  void note(const TopicPartition& which, const PartitionRegistration* before,
            const PartitionRegistration& after);
  void note_deleted(const TopicImage& topic);
  void note_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after);
  void clear();
  // That an earlier controller has begun.
  void note_own_move(const TopicPartition& which, const Cause& cause) { own_moves_[which] = cause; }

  // Of one partition, the oldest first, at most the last `most`. Also of topics that had the name before.
  // The changes of brokers in that time stand between them.
  std::vector<Transition> of(const ClusterImage& image, std::string_view topic, PartitionId partition,
                             size_t most) const;
  size_t size() const { return entries_.size(); }

 private:
  Transition& next(const TopicPartition& which);
  Cause true_cause(const TopicPartition& which, const PartitionRegistration& before,
                   const PartitionRegistration& after);
  template <class Visit>
  void each(Visit&& visit) const;  // the oldest first

  std::vector<Transition> entries_;
  size_t next_ = 0;  // the oldest of a full ring
  Bytes record_;
  Offset offset_{-1};
  WallMs at_ = 0;
  Cause cause_;
  std::map<TopicPartition, Cause> hand_overs_, own_moves_;  // that are under way, with what began them
};

}  // namespace moldau
