#include "sim/history/share_state_ledger.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

class ShareStateLedgerTest : public testing::Test {
 protected:
  ShareStateLedgerTest() {
    ledger_.on_initialized(3, Offset(0));
    ledger_.on_read(state(0));
  }

  static ShareState state(int64_t start, std::vector<StateBatch> batches = {}) {
    return {3, LeaderEpoch(5), Offset(start), -1, std::move(batches)};
  }
  static StateBatch available(int64_t first, int64_t last, int16_t count) {
    return {Offset(first), Offset(last), DeliveryState::kAvailable, count};
  }
  void write(const ShareState& update) {
    ledger_.on_write_sent(update);
    ledger_.on_write_accepted();
  }
  std::string rule_broken_by_reading(const ShareState& read) const {
    ShareStateLedger copy = ledger_;
    copy.on_read(read);
    return copy.faults().empty() ? "" : copy.faults().front().rule;
  }

  ShareStateLedger ledger_;
};

TEST_F(ShareStateLedgerTest, ReadReturnsTheMergedWrites) {
  write(state(0, {available(0, 5, 1)}));
  write(state(2, {available(4, 7, 2)}));
  EXPECT_EQ(rule_broken_by_reading(state(2, {available(2, 3, 1), available(4, 7, 2)})), "");
  EXPECT_EQ(rule_broken_by_reading(state(2, {available(4, 7, 2)})), "changed state");
}

TEST_F(ShareStateLedgerTest, NextReadDecidesAnUnansweredWrite) {
  ledger_.on_write_sent(state(1));
  EXPECT_EQ(rule_broken_by_reading(state(0)), "");
  EXPECT_EQ(rule_broken_by_reading(state(1)), "");
  ledger_.on_read(state(0));
  EXPECT_EQ(rule_broken_by_reading(state(1)), "changed state");
}

TEST_F(ShareStateLedgerTest, StaleLeaderEpochChangesNothing) {
  ledger_.on_write_sent({3, LeaderEpoch(4), Offset(1)});
  EXPECT_EQ(rule_broken_by_reading(state(1)), "changed state");
  ledger_.on_write_accepted();
  EXPECT_EQ(rule_broken_by_reading(state(0)), "stale epoch");
}

TEST_F(ShareStateLedgerTest, InitializationFencesTheOldStateEpoch) {
  ledger_.on_initialized(4, Offset(0));
  EXPECT_EQ(rule_broken_by_reading(state(0)), "changed state");
  write(state(1));
  EXPECT_EQ(rule_broken_by_reading(state(1)), "stale epoch");
}

}  // namespace
}  // namespace moldau::sim
