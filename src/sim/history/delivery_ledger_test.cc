#include "sim/history/delivery_ledger.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

// The log has one record, at offset 0.
class DeliveryLedgerTest : public testing::Test {
 protected:
  DeliveryLedgerTest() { restart({.delivery_limit = 2}); }

  void restart(DeliveryLedger::Options options) {
    ledger_ = DeliveryLedger(options);
    ledger_.on_read_from_log(0);
  }
  static Instant at(int64_t ms) { return Instant(from_ms(ms)); }
  static DeliveryLedger::Exchange exchange(int64_t sent, int64_t received, int32_t epoch = 1) {
    return {"member", at(sent), at(received), {epoch, epoch}};
  }
  size_t deliver(int64_t sent, int64_t received, int32_t epoch = 1) {
    ledger_.on_acquired(0);
    return ledger_.on_delivered(0, 1, exchange(sent, received, epoch));
  }
  void finish(int64_t letters_end = 0) { ledger_.on_stored({.start_offset = Offset(1)}, letters_end); }
  std::string broken_rule() const {
    DeliveryLedger ended = ledger_;
    ended.check_end();
    return ended.faults().empty() ? "" : ended.faults().front().rule;
  }

  DeliveryLedger ledger_{DeliveryLedger::Options()};
};

TEST_F(DeliveryLedgerTest, HeldRecordIsNotDeliveredInTheSameEpoch) {
  const size_t first = deliver(0, 10);
  deliver(20, 30, 2);
  deliver(40, 60);
  ledger_.on_held(0, first, at(50));
  EXPECT_EQ(broken_rule(), "");
  ledger_.on_held(0, first, at(70));
  EXPECT_EQ(broken_rule(), "two holders");
}

TEST_F(DeliveryLedgerTest, LateResponseConflictsOnlyIfItsLockLasted) {
  const size_t first = deliver(5, 10), late = deliver(0, 20);
  ledger_.on_held(0, first, at(50));
  ledger_.on_held(0, late, at(15));
  EXPECT_EQ(broken_rule(), "");
  ledger_.on_held(0, late, at(25));
  EXPECT_EQ(broken_rule(), "two holders");
}

TEST_F(DeliveryLedgerTest, OnlyDeposedLeaderDeliversConfirmedRecord) {
  ledger_.on_confirmed(0, exchange(10, 20));
  deliver(5, 25);
  deliver(30, 40, 0);
  ledger_.on_delivered(0, 1, {"member", at(30), at(40), {}});
  EXPECT_EQ(broken_rule(), "");
  deliver(30, 40);
  EXPECT_EQ(broken_rule(), "redelivery");
}

TEST_F(DeliveryLedgerTest, DeposedLeaderCannotConfirm) {
  deliver(0, 10, 2);
  ledger_.on_confirmed(0, exchange(20, 30));
  EXPECT_EQ(broken_rule(), "redelivery");
}

TEST_F(DeliveryLedgerTest, DeliveryCountStaysWithinTheLimit) {
  ledger_.on_delivered(0, 3, exchange(0, 10));
  EXPECT_EQ(broken_rule(), "redelivery");
}

TEST_F(DeliveryLedgerTest, ResetRecordMustFinishAgain) {
  ledger_.on_acknowledgement_sent(0, AcknowledgeType::kAccept);
  ledger_.on_confirmed(0, exchange(10, 20));
  finish();
  EXPECT_EQ(broken_rule(), "");
  EXPECT_EQ(ledger_.first_unfinished(), std::nullopt);
  ledger_.on_reset(0);
  deliver(30, 40);
  EXPECT_EQ(broken_rule(), "");
  EXPECT_EQ(ledger_.first_unfinished(), 0);
}

TEST_F(DeliveryLedgerTest, UnacknowledgedRecordFinishesOnlyAtTheLimit) {
  deliver(0, 10);
  finish();
  ledger_.on_acknowledgement_sent(0, AcknowledgeType::kAccept);  // too late
  EXPECT_EQ(broken_rule(), "skipped record");
  ledger_.on_acquired(1);
  EXPECT_EQ(broken_rule(), "skipped record");
  ledger_.on_acquired(0);
  EXPECT_EQ(broken_rule(), "");
}

TEST_F(DeliveryLedgerTest, DeletedRecordNeedNotFinish) {
  ledger_.on_deletion_requested(1);
  EXPECT_EQ(ledger_.first_unfinished(), std::nullopt);
  finish();
  EXPECT_EQ(broken_rule(), "");
}

TEST_F(DeliveryLedgerTest, ArchivingRecordIsUnfinished) {
  ledger_.on_stored({.batches = {{Offset(0), Offset(0), DeliveryState::kArchiving, 1}}}, 0);
  EXPECT_EQ(ledger_.first_unfinished(), 0);
  ledger_.on_stored({.batches = {{Offset(0), Offset(0), DeliveryState::kArchived, 1}}}, 0);
  EXPECT_EQ(ledger_.first_unfinished(), std::nullopt);
}

TEST_F(DeliveryLedgerTest, DeadLetterPrecedesArchiving) {
  for (const int64_t letter_offset : {6, 7}) {
    restart({.dead_letters = true});
    ledger_.on_acknowledgement_sent(0, AcknowledgeType::kReject);
    finish(7);
    EXPECT_EQ(broken_rule(), "lost dead letter");
    ledger_.on_dead_letter(0, 1, letter_offset);
    EXPECT_EQ(broken_rule(), letter_offset == 6 ? "" : "lost dead letter");
  }
}

TEST_F(DeliveryLedgerTest, DeadLetterNeedsRejectionOrLimit) {
  restart({.dead_letters = true});
  ledger_.on_dead_letter(0, 4, 0);
  finish(1);
  EXPECT_EQ(broken_rule(), "skipped record");
}

TEST_F(DeliveryLedgerTest, DeliveredRecordIsInTheLog) {
  ledger_.on_delivered(1, 1, exchange(0, 10));
  EXPECT_EQ(broken_rule(), "aborted read");
}

}  // namespace
}  // namespace moldau::sim
