#include "mirror/continuity.h"

#include <gtest/gtest.h>

#include "record/batch_builder.h"

namespace moldau::mirror {
namespace {

// The copy has the offsets 0 to 9, and had caught up at kSyncedAt. The source has 5 to 19.
class ContinuityTest : public ::testing::Test {
 protected:
  static constexpr WallMs kSyncedAt = 100'000;

  static Buffer batch(int64_t first, int64_t last) {
    return Buffer::copy_of(as_bytes(empty_batch({.base_offset = Offset(first)}, Offset(last), 0)));
  }
  void confirm() {
    ASSERT_TRUE(continuity_.on_fetched(local_, source_, batches_).value());
    ASSERT_TRUE(continuity_.on_compared(local_, Overlap::kEqual));
  }
  Result<Continuity::Admitted> admit(WallMs now_ms = kSyncedAt) {
    return continuity_.admit(local_, batches_, LeaderEpoch(1), now_ms);
  }

  LocalLog local_{.committed = Offset(10), .end = Offset(10), .delete_retention_ms = 1000};
  SourceLog source_{Offset(5), Offset(20), Offset(20)};
  SourceBatches batches_{.overlap = batch(8, 9), .fresh = batch(12, 19), .lacks_records = true};
  Continuity continuity_{{.at_ms = kSyncedAt}};
};

TEST_F(ContinuityTest, NothingChangesAfterAnInterruptionUntilTheLastBatchIsCompared) {
  confirm();
  continuity_.interrupt();
  EXPECT_EQ(continuity_.fetch_offset(local_), Offset(9));
  EXPECT_TRUE(admit().value().batches.empty());
  EXPECT_EQ(continuity_.log_start(local_), Offset(0));
  confirm();
  EXPECT_FALSE(admit().value().batches.empty());
  EXPECT_EQ(continuity_.log_start(local_), Offset(5));
}

TEST_F(ContinuityTest, ABatchAcrossTheLocalEndNeedsEqualRecords) {
  confirm();
  batches_.overlap = batch(8, 10);
  ASSERT_TRUE(continuity_.on_fetched(local_, source_, batches_).value());
  EXPECT_FALSE(continuity_.on_compared(local_, Overlap::kUnknown));
  EXPECT_TRUE(continuity_.on_compared(local_, Overlap::kEqual));
}

TEST_F(ContinuityTest, AGapIsRefusedAfterTheRetentionOfTombstonesAndAfterTheClockWentBack) {
  confirm();
  EXPECT_TRUE(admit(kSyncedAt + 1000));
  EXPECT_FALSE(admit(kSyncedAt + 1001));
  EXPECT_FALSE(admit(kSyncedAt - 1001));
  local_.delete_retention_ms = 5000;
  EXPECT_FALSE(admit(kSyncedAt + 1001));
}

TEST_F(ContinuityTest, ACopyThatHasLostRecordsTakesNoGapInThem) {
  confirm();
  LocalLog complete = local_;
  complete.committed = complete.end = source_.end;
  ASSERT_TRUE(continuity_.on_contact(complete, kSyncedAt));
  EXPECT_FALSE(admit());
  batches_.lacks_records = false;
  EXPECT_TRUE(admit());
}

TEST_F(ContinuityTest, ACopyThatStaysBehindIsAsRecentAsTheLastEndThatItReached) {
  confirm();
  ASSERT_TRUE(continuity_.on_contact(local_, kSyncedAt + 100));
  EXPECT_EQ(continuity_.synced(local_).at_ms, kSyncedAt);
  local_.committed = local_.end = source_.end;
  source_.end = Offset(30);
  ASSERT_TRUE(continuity_.on_fetched(local_, source_, {}));
  ASSERT_TRUE(continuity_.on_contact(local_, kSyncedAt + 200));
  EXPECT_EQ(continuity_.synced(local_).at_ms, kSyncedAt + 100);
}

}  // namespace
}  // namespace moldau::mirror
