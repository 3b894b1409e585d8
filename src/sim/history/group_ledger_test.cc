#include "sim/history/group_ledger.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

class GroupLedgerTest : public testing::Test {
 protected:
  static constexpr GroupPartition kPartition{0, 0};

  void assign(const std::string& member) {
    held_[member] = {{kPartition, ledger_.on_assigned(member, kPartition)}};
  }
  int64_t send(const std::string& member, bool transactional = false) {
    return ledger_.on_commit_sent(member, held_[member], transactional);
  }
  int64_t commit(const std::string& member, bool transactional = false) {
    const int64_t number = send(member, transactional);
    ledger_.on_commit_accepted(number);
    return number;
  }
  // The rule that a fetch of `offset` breaks, after a commit for no partition.
  std::string fetch(int64_t offset) {
    const int64_t after = commit("reader");
    GroupLedger copy = ledger_;
    copy.on_fetched(after, kPartition, offset);
    return copy.faults().empty() ? "" : copy.faults().front().rule;
  }
  std::string first_fault() const { return ledger_.faults().empty() ? "" : ledger_.faults().front().rule; }

  GroupLedger ledger_;
  std::map<std::string, GroupLedger::Holdings> held_;
};

TEST_F(GroupLedgerTest, AFencedMemberThatDoesNotKnowItIsNoOwner) {
  assign("a");
  const int64_t slow = send("a");
  assign("b");
  assign("c");  // a late response
  commit("b");
  ledger_.on_commit_accepted(slow);
  ledger_.on_commit_refused(send("a"));
  commit("b");
  EXPECT_EQ(first_fault(), "");
}

TEST_F(GroupLedgerTest, ACommitAfterTheNextOwnersAssignmentShowsTwoOwners) {
  assign("a");
  assign("b");
  commit("a");
  EXPECT_EQ(first_fault(), "");
  commit("b");
  EXPECT_EQ(first_fault(), "two owners");
}

TEST_F(GroupLedgerTest, AMemberThatHasLeftCannotCommit) {
  assign("a");
  ledger_.on_left("a");
  commit("a");
  EXPECT_EQ(first_fault(), "fenced commit");
}

TEST_F(GroupLedgerTest, AFetchReturnsTheLastCommitOrOneWithoutAResponse) {
  assign("a");
  EXPECT_EQ(fetch(-1), "");
  const int64_t unanswered = send("a"), replaced = commit("a"), last = commit("a"), refused = send("a");
  ledger_.on_commit_refused(refused);
  EXPECT_EQ(fetch(last), "");
  EXPECT_EQ(fetch(unanswered), "");
  EXPECT_EQ(fetch(replaced), "lost offset");
  EXPECT_EQ(fetch(-1), "lost offset");
  EXPECT_EQ(fetch(1000), "lost offset");
  EXPECT_EQ(fetch(refused), "fenced commit");
}

TEST_F(GroupLedgerTest, AFetchSeesTheCommitsAcknowledgedBeforeItWasSent) {
  assign("a");
  const int64_t first = commit("a"), sent = ledger_.now();
  commit("a");
  ledger_.on_fetched_since(sent, kPartition, first);
  EXPECT_EQ(first_fault(), "");
  ledger_.on_fetched_since(sent, kPartition, -1);
  EXPECT_EQ(first_fault(), "lost offset");
}

TEST_F(GroupLedgerTest, TheGenerationDoesNotFallBelowAStoredOne) {
  ledger_.on_synced(4);
  ledger_.on_synced(3);  // a late response
  ledger_.on_joined(4, ledger_.stored_generation());
  EXPECT_EQ(first_fault(), "");
  ledger_.on_joined(3, ledger_.stored_generation());
  EXPECT_EQ(first_fault(), "old generation");
}

TEST_F(GroupLedgerTest, AnOffsetOfATransactionCountsWithItsCommit) {
  assign("a");
  const int64_t before = commit("a"), pending = commit("a", true);
  EXPECT_EQ(fetch(pending), "fenced commit");
  ledger_.on_transaction_commit_requested(pending);
  EXPECT_EQ(fetch(pending), "");
  EXPECT_EQ(fetch(before), "");
  ledger_.on_transaction_committed(pending);
  EXPECT_EQ(fetch(before), "lost offset");
}

}  // namespace
}  // namespace moldau::sim
