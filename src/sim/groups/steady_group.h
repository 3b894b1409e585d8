// SteadyGroup: a classic group on an existing topic, whose members never leave, crash or stall. That allows stricter checks of the
// coordinator's recovery than GroupWorkload has. Members join again after each failed heartbeat, fetch the offsets before each
// commit overwrites them, and accept only a few retriable errors.
// Owner: one lane of a client node.
#pragma once
#include <list>

#include "sim/groups/group_consumer.h"

namespace moldau::sim {

class SteadyGroup {
 public:
  SteadyGroup(const ClientWorld& clients, KnownTopic topic, int members);

  void start();
  int64_t commits() const { return group_.accepted_commits; }
  int32_t generation() const { return group_.ledger.stored_generation(); }
  void report_faults() const { group_.report_ledger_faults(); }

 private:
  GroupContext group_;
  std::list<GroupConsumer> consumers_;
};

}  // namespace moldau::sim
