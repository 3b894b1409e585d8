// One step of an Assignment on its way through its phases. Owner: the control lane.
#pragma once
#include <utility>

#include "replication/driver/assignment.h"

namespace moldau {

struct Assignment::Part {
  Leader::Term term;
  BrokerId leader = kNoBroker;
  std::string topic;
  std::optional<io::Endpoint> at;  // of a leader that is to be fetched from
  bool fetches = true;             // false: what is fetched now comes to an end
  bool reports_log_end = false;    // an election waits for it
  bool member = false;             // of the ISR, the ELR or the last known ELR
};

// Counts what a phase waits for; the phase begins with a token of its own, so that it can't end while it is
// being filled.
struct Assignment::Step {
  std::shared_ptr<const ClusterImage> image;
  std::shared_ptr<const ClusterDelta> delta;
  io::Task done;
  int pending = 0;
  io::Task next;            // empty: the phase is over, perhaps without what is pending (A7)
  bool progressed = false;  // since the last look
  std::vector<std::vector<Creation>> creations;  // by root
  // Fetching begins once the step is over: what is fetched may need a checkpoint, which the first step holds up.
  struct Order {
    TopicPartition id;
    Part part;
    LogPosition from;
  };
  std::vector<Order> orders;
  void begin(io::Task then) {
    pending = 1;
    next = std::move(then);
  }
  void finish_one() {
    progressed = true;
    if (--pending == 0 && next) std::exchange(next, {})();
  }
};

inline std::vector<BrokerId> broker_ids(const ReplicaList& list) {
  std::vector<BrokerId> out;
  for (int32_t id : list.raw()) out.emplace_back(id);
  return out;
}

inline Leader::Term term_of(const PartitionRegistration& partition) {
  Leader::Term term{.epoch = partition.leader_epoch,
                    .partition_epoch = partition.partition_epoch,
                    .replicas = broker_ids(partition.replicas),
                    .isr = broker_ids(partition.isr),
                    .slack = partition.slack,
                    .hand_over = partition.hand_over,
                    .reassigning = partition.is_reassigning(),
                    .adding = broker_ids(partition.adding_replicas),
                    .removing = broker_ids(partition.removing_replicas)};
  if (partition.slack == 0) return term;
  term.other_members = broker_ids(partition.elr);
  for (const int32_t id : partition.last_known_elr.raw()) term.other_members.emplace_back(id);
  return term;
}

}  // namespace moldau
