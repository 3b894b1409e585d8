#include "controller/status/replica_history.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "controller/status/running_operations.h"

namespace moldau {
namespace {

ReplicaState state_in_shape(const PartitionShape& shape, BrokerId id, const BrokerRegistration* broker) {
  const auto ids = shape.replicas.raw();
  const auto index = static_cast<size_t>(std::ranges::find(ids, id.value) - ids.begin());
  if (index == ids.size()) return ReplicaState::kNonExistent;
  return assigned_state(broker, shape.directories[index],
                        shape.adding.contains(id) && !shape.isr.contains(id));
}

ReplicaChange change_between(BrokerId id, ReplicaState from, ReplicaState to) {
  ReplicaChange change{id, {from}};
  if (const auto between = state_between(from, to)) change.states.push_back(*between);
  change.states.push_back(to);
  return change;
}

// Continues a replica's list of states if `changes` has one.
void add_change(std::vector<ReplicaChange>& changes, const ReplicaChange& later) {
  const auto earlier = std::ranges::find(changes, later.broker, &ReplicaChange::broker);
  if (earlier == changes.end()) return changes.push_back(later);
  earlier->states.insert(earlier->states.end(), later.states.begin() + 1, later.states.end());
}

class HistoryReplay {
 public:
  HistoryReplay(const ControllerView& view, const std::vector<Transition>& changes, Transition present)
      : view_(view), partition_(std::move(present)) {
    for (const Transition& t : changes)
      if (t.broker) brokers_.try_emplace(t.broker->id, &t.broker->before);
    const auto first = std::ranges::find(changes, nullptr, &Transition::broker);
    if (first != changes.end())
      partition_ = {.which = first->which, .to = first->from, .after = first->before};
  }

  void on_broker_record(const Transition& t) {
    const BrokerId id = t.broker->id;
    brokers_[id] = &t.broker->after;
    const ReplicaState from = state_in_shape(partition_.after, id, &t.broker->before);
    const ReplicaState to = state_in_shape(partition_.after, id, &t.broker->after);
    if (from == to) return;
    // A fencing writes the broker's record after those of its partitions.
    if (entries_.empty() || entries_.back().cause != t.cause) {
      HistoryEntry& entry = entries_.emplace_back(HistoryEntry{t, {}});
      entry.which = partition_.which;
      entry.from = entry.to = partition_.to;
      entry.before = entry.after = partition_.after;
    }
    add_change(entries_.back().replicas, change_between(id, from, to));
  }

  void on_partition_record(const Transition& t) {
    HistoryEntry entry{t, {}};
    // A controlled shutdown writes the broker's record before those of its partitions.
    if (!entries_.empty() && entries_.back().broker && entries_.back().cause == t.cause) {
      entry.replicas = std::move(entries_.back().replicas);
      entries_.pop_back();
    }
    std::set<int32_t> ids(t.before.replicas.raw().begin(), t.before.replicas.raw().end());
    ids.insert(t.after.replicas.raw().begin(), t.after.replicas.raw().end());
    for (const int32_t id : ids)
      if (id >= 0) add_replica(entry, BrokerId(id));  // a placeholder is no replica
    entries_.push_back(std::move(entry));
    partition_ = t;
  }

  std::vector<HistoryEntry> entries() && { return std::move(entries_); }

 private:
  const BrokerRegistration* broker_at_this_point(BrokerId id) const {
    const auto changed = brokers_.find(id);
    return changed == brokers_.end() ? view_.image.broker(id) : changed->second;
  }

  void add_replica(HistoryEntry& entry, BrokerId id) const {
    const BrokerRegistration* broker = broker_at_this_point(id);
    const ReplicaState from = state_in_shape(entry.before, id, broker);
    const bool is_removed = !entry.after.replicas.contains(id);
    const ReplicaState to =
        is_removed ? state_after_removal(broker) : state_in_shape(entry.after, id, broker);
    if (from == to) return;
    ReplicaChange change = change_between(id, from, to);
    if (is_removed) add_rest_of_deletion(change, entry.offset);
    add_change(entry.replicas, change);
  }

  // No record follows a removal: the broker's heartbeat says how far it has applied the metadata.
  void add_rest_of_deletion(ReplicaChange& change, Offset removal) const {
    const bool has_started = change.states.back() == ReplicaState::kDeletionStarted;
    if (has_applied(view_.image, view_.sessions, change.broker, removal)) {
      if (has_started) change.states.push_back(ReplicaState::kDeletionSuccessful);
      change.states.push_back(ReplicaState::kNonExistent);
    } else if (has_started && !view_.image.is_active(change.broker)) {
      change.states.push_back(ReplicaState::kDeletionIneligible);
    }
  }

  const ControllerView& view_;
  std::map<BrokerId, const BrokerRegistration*> brokers_;  // those that change during the replay
  Transition partition_;                                   // `to` and `after` are its state at this point
  std::vector<HistoryEntry> entries_;
};

}  // namespace

std::vector<HistoryEntry> with_replica_changes(const ControllerView& view,
                                               const std::vector<Transition>& changes, TopicPartition which,
                                               const PartitionRegistration* now) {
  HistoryReplay replay(
      view, changes,
      {.which = which, .to = state_of(now), .after = now ? PartitionShape(*now) : PartitionShape()});
  for (const Transition& t : changes) t.broker ? replay.on_broker_record(t) : replay.on_partition_record(t);
  return std::move(replay).entries();
}

}  // namespace moldau
