#include "sim/history/key_ledger.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

class KeyLedgerTest : public testing::Test {
 protected:
  size_t commit(bool is_tombstone) {
    const size_t write = ledger_.add_write("k", is_tombstone);
    ledger_.on_appended(write, static_cast<int64_t>(write));
    ledger_.on_commit_requested(write);
    ledger_.on_committed(write);
    return write;
  }
  std::string broken_rule(const KeyLedger::Table& table, int64_t log_start = 0) const {
    return ledger_.check_table(table, log_start).value_or(KeyLedger::Fault{}).rule;
  }

  KeyLedger ledger_;
};

TEST_F(KeyLedgerTest, OnlyRetentionRemovesTheLastValue) {
  const size_t first = commit(false), second = commit(false);
  EXPECT_EQ(broken_rule({{"k", second}}), "");
  EXPECT_EQ(broken_rule({{"k", first}}), "lost key");
  EXPECT_EQ(broken_rule({}, 1), "lost key");
  EXPECT_EQ(broken_rule({}, 2), "");
}

TEST_F(KeyLedgerTest, DeletedValueDoesNotReturn) {
  const size_t value = commit(false);
  commit(true);
  EXPECT_EQ(broken_rule({{"k", std::nullopt}}), "");
  EXPECT_EQ(broken_rule({}), "");
  EXPECT_EQ(broken_rule({{"k", value}}), "deleted read");
}

TEST_F(KeyLedgerTest, WriteCountsOnlyAfterItsCommitWasRequested) {
  const size_t value = commit(false), tombstone = ledger_.add_write("k", true);
  EXPECT_FALSE(ledger_.check_read(value));
  EXPECT_TRUE(ledger_.check_read(ledger_.add_write("other", false)));
  EXPECT_EQ(broken_rule({}), "lost key");
  ledger_.on_commit_requested(tombstone);
  EXPECT_EQ(broken_rule({}), "");
  EXPECT_EQ(broken_rule({{"k", value}}), "");
}

}  // namespace
}  // namespace moldau::sim
