// TaskLedger: which members of a streams group had a copy of which task, and the rules for it (KIP-1071).
//
//   two active tasks   two members had a task as an active one at the same time
//   two task copies    one process had two copies of a task at the same time, in any roles
//
// As in GroupLedger, only an accepted commit proves that a member still had its tasks. The times are that ledger's. Pure.
#pragma once
#include <cstdint>
#include <vector>

#include "sim/history/ledger_fault.h"

namespace moldau::sim {

struct AssignedTask {
  int32_t subtopology = 0;
  int32_t partition = 0;
  bool is_active = false;
  auto operator<=>(const AssignedTask&) const = default;
};

struct TaskCopy {
  std::string member;
  std::string process;
  AssignedTask task;
};

class TaskLedger {
 public:
  // The member got the copy just after `now`. Returns its number.
  size_t on_assigned(TaskCopy copy, int64_t now);
  void on_held(size_t number, int64_t until);
  // All copies in one description of the group.
  void on_described(const std::vector<TaskCopy>& copies);

  const std::vector<LedgerFault>& faults() const { return faults_; }

 private:
  struct Tenure {
    TaskCopy copy;
    int64_t from = 0;
    int64_t until = 0;
  };

  void check_simultaneous(const TaskCopy& a, const TaskCopy& b);

  std::vector<Tenure> tenures_;
  std::vector<LedgerFault> faults_;
};

}  // namespace moldau::sim
