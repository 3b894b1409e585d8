#include "sim/history/transaction_ledger.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

// Transaction 1 is acknowledged, the commit of 2 has no response, and 3 is aborted. `reads` are (partition, number).
std::string first_fault(const std::vector<std::pair<int32_t, int32_t>>& reads, int64_t offset) {
  TransactionLedger ledger;
  ledger.on_commit_requested({0, 1});
  ledger.on_commit_acknowledged({0, 1});
  ledger.on_commit_requested({0, 2});
  for (const auto& [partition, number] : reads) ledger.on_read(partition, {0, number});
  ledger.check_end({{0, offset}});
  return ledger.faults().empty() ? "" : ledger.faults().front().rule;
}

TEST(TransactionLedgerTest, ACommitWithoutAResponseMayHaveEitherOutcome) {
  EXPECT_EQ(first_fault({{0, 1}, {1, 1}}, 1), "");
  EXPECT_EQ(first_fault({{0, 1}, {0, 2}, {1, 1}, {1, 2}}, 2), "");
}

TEST(TransactionLedgerTest, FindsEachKindOfFault) {
  EXPECT_EQ(first_fault({{0, 1}, {1, 1}, {0, 3}}, 1), "aborted read");
  EXPECT_EQ(first_fault({{0, 1}, {0, 1}}, 1), "duplicate read");
  EXPECT_EQ(first_fault({}, -1), "lost commit");
  EXPECT_EQ(first_fault({{0, 1}, {1, 1}, {1, 2}}, 1), "torn transaction");
  EXPECT_EQ(first_fault({{0, 1}, {1, 1}}, 2), "torn transaction");
}

TEST(TransactionLedgerTest, ARefusedCommitIsInvisible) {
  TransactionLedger ledger;
  ledger.on_commit_requested({0, 1});
  ledger.on_read(0, {0, 1});
  ledger.on_read(1, {0, 1});
  ledger.on_commit_refused({0, 1});
  ledger.check_end({{0, 1}});
  ASSERT_EQ(ledger.faults().size(), 1U);
  EXPECT_EQ(ledger.faults()[0].rule, "aborted read");
}

TEST(TransactionLedgerTest, AnOffsetThatWasReplacedLaterNeedsItsRecordsToo) {
  TransactionLedger ledger;
  ledger.on_offset_fetched({0, 1});
  ledger.on_commit_requested({0, 2});
  ledger.on_read(0, {0, 2});
  ledger.on_read(1, {0, 2});
  ledger.check_end({{0, 2}});
  ASSERT_EQ(ledger.faults().size(), 1U);
  EXPECT_EQ(ledger.faults()[0].rule, "torn transaction");
}

}  // namespace
}  // namespace moldau::sim
