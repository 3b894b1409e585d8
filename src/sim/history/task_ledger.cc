#include "sim/history/task_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau::sim {

size_t TaskLedger::on_assigned(TaskCopy copy, int64_t now) {
  tenures_.push_back({std::move(copy), now, now});
  return tenures_.size() - 1;
}

void TaskLedger::on_held(size_t number, int64_t until) {
  Tenure& held = tenures_.at(number);
  if (until <= held.until) return;
  held.until = until;
  for (const Tenure& other : tenures_)
    if (&other != &held && std::max(held.from, other.from) < std::min(held.until, other.until))
      check_simultaneous(other.copy, held.copy);
}

void TaskLedger::on_described(const std::vector<TaskCopy>& copies) {
  for (size_t i = 0; i < copies.size(); ++i)
    for (size_t j = 0; j < i; ++j) check_simultaneous(copies[j], copies[i]);
}

void TaskLedger::check_simultaneous(const TaskCopy& a, const TaskCopy& b) {
  if (a.task.subtopology != b.task.subtopology || a.task.partition != b.task.partition) return;
  const bool both_active = a.task.is_active && b.task.is_active;
  if (!both_active && a.process != b.process) return;
  faults_.push_back({both_active ? "two active tasks" : "two task copies",
                     fmt::format("{} of {} and {} of {} both had task {}_{}", a.member, a.process, b.member,
                                 b.process, a.task.subtopology, a.task.partition)});
}

}  // namespace moldau::sim
