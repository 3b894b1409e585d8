#include "sim/history/task_ledger.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

constexpr AssignedTask kActiveTask{0, 1, true}, kStandbyTask{0, 1, false};

std::string broken_task_rule(const TaskLedger& ledger) {
  return ledger.faults().empty() ? "" : ledger.faults().front().rule;
}

TEST(TaskLedgerTest, ActiveTaskMovesOnlyAfterItsOwnerIsDone) {
  TaskLedger ledger;
  const size_t first = ledger.on_assigned({"a", "p1", kActiveTask}, 0);
  ledger.on_held(ledger.on_assigned({"b", "p2", kActiveTask}, 5), 9);
  ledger.on_held(first, 5);
  EXPECT_EQ(broken_task_rule(ledger), "");
  ledger.on_held(first, 6);
  EXPECT_EQ(broken_task_rule(ledger), "two active tasks");
}

TEST(TaskLedgerTest, CopyCountsOnlyOnceItIsProved) {
  TaskLedger ledger;
  const size_t standby = ledger.on_assigned({"a", "p1", kStandbyTask}, 3);
  ledger.on_held(ledger.on_assigned({"b", "p1", kActiveTask}, 0), 9);
  EXPECT_EQ(broken_task_rule(ledger), "");
  ledger.on_held(standby, 4);
  EXPECT_EQ(broken_task_rule(ledger), "two task copies");
}

TEST(TaskLedgerTest, DescribedCopiesAreOnDifferentProcesses) {
  TaskLedger ledger;
  ledger.on_described({{"a", "p1", kActiveTask}, {"a", "p1", {1, 1, true}}, {"b", "p2", kStandbyTask}});
  EXPECT_EQ(broken_task_rule(ledger), "");
  ledger.on_described({{"b", "p2", kStandbyTask}, {"c", "p2", kStandbyTask}});
  EXPECT_EQ(broken_task_rule(ledger), "two task copies");
}

}  // namespace
}  // namespace moldau::sim
