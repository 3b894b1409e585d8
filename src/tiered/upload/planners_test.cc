#include <gtest/gtest.h>
#include <isa-l/crc.h>

#include "base/crc32c.h"
#include "tiered/upload/retention_planner.h"
#include "tiered/upload/stream_check.h"
#include "tiered/upload/upload_planner.h"

namespace moldau::tiered {
namespace {

// Epoch 1 has the offsets 0 to 29, in three remote segments. A record has 10 bytes, and its offset as its time.
class RemoteRetention : public testing::Test {
 protected:
  using Starts = std::vector<int64_t>;

  RemoteRetention() {
    for (const int64_t start : {0, 10, 20}) add(start, start + 10, 1);
  }
  void add(int64_t start, int64_t end, int32_t epoch, SegmentState state = SegmentState::kCopyFinished) {
    table_.put({.id = {static_cast<uint64_t>(epoch), static_cast<uint64_t>(start)},
                .start_offset = Offset(start),
                .end_offset = Offset(end - 1),
                .max_timestamp = end - 1,
                .size_bytes = static_cast<int32_t>(10 * (end - start)),
                .state = state,
                .epochs = {{LeaderEpoch(epoch), Offset(start)}}});
  }
  RetentionPlan plan(WallMs now_ms = 0) const { return plan_retention(view_, table_, now_ms, 100); }
  static Starts deleted(const RetentionPlan& plan) {
    Starts starts;
    for (const RemoteSegment& segment : plan.deletions) starts.push_back(segment.start_offset.value);
    return starts;
  }

  SegmentTable table_;
  LeaderView view_{.epoch = LeaderEpoch(3),
                   .epochs = {{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(3), Offset(30)}},
                   .local_start = Offset(20),
                   .pending_start = Offset(30),
                   .high_watermark = Offset(35),
                   .log_end = Offset(35),
                   .all_replicas_in_sync = true,
                   .committed_bytes = 50};
};

TEST_F(RemoteRetention, ObjectsGoOnlyAfterTheIsrHasTheNewStart) {
  view_.policy.retention_ms = 100;
  EXPECT_EQ(plan(119).log_start, Offset(10));
  EXPECT_EQ(plan(119).next_ms, 120);
  EXPECT_EQ(deleted(plan(119)), Starts{});
  view_.log_start = Offset(10);
  EXPECT_EQ(deleted(plan(119)), Starts{});
  EXPECT_TRUE(plan(119).awaits_replicas);
  view_.agreed_start = Offset(10);
  EXPECT_EQ(deleted(plan(119)), Starts{0});
}

TEST_F(RemoteRetention, AnAttemptAcrossTheLogStartGoesOnceItsRestIsUploaded) {
  table_ = {};
  view_.log_start = view_.agreed_start = Offset(20);
  add(15, 25, 1, SegmentState::kCopyStarted);
  EXPECT_EQ(deleted(plan()), Starts{});
  add(20, 30, 1);
  EXPECT_EQ(deleted(plan()), Starts{15});
}

TEST_F(RemoteRetention, SizeCountsNoDuplicateAndNoDiscardedSegment) {
  add(30, 90, 2);
  view_.policy.retention_bytes = 251;
  EXPECT_EQ(plan().log_start, Offset(0));
  view_.policy.retention_bytes = 250;
  EXPECT_EQ(plan().log_start, Offset(10));
  add(15, 25, 1);  // offsets 20 to 29 are now read from parts of two segments
  EXPECT_EQ(plan().log_start, Offset(0));
  view_.policy.retention_bytes = 150;
  EXPECT_EQ(plan().log_start, Offset(10));
  view_.policy.retention_bytes = 0;
  EXPECT_EQ(plan().log_start, Offset(30));
}

TEST_F(RemoteRetention, TheStartStaysBelowTheHighWatermark) {
  view_.policy.retention_bytes = 0;
  view_.high_watermark = Offset(25);
  EXPECT_EQ(plan().log_start, Offset(20));
  EXPECT_TRUE(plan().awaits_replicas);
}

TEST_F(RemoteRetention, ANewLeaderSkipsWhatItsPredecessorDeleted) {
  add(0, 10, 1, SegmentState::kDeleteStarted);
  EXPECT_EQ(plan().log_start, Offset(10));
  table_ = {};
  EXPECT_EQ(plan().log_start, view_.local_start);
}

TEST_F(RemoteRetention, ADeposedLeaderChangesNothing) {
  view_.policy.retention_bytes = 0;
  view_.agreed_start = view_.log_start = Offset(10);
  add(30, 40, 4);
  EXPECT_EQ(plan().log_start, Offset(10));
  EXPECT_EQ(deleted(plan()), Starts{});
}

TEST_F(RemoteRetention, ADiscardedEpochHistoryGoesWhenItExpiresAndNoReplicaHasIt) {
  view_.epochs = {{LeaderEpoch(3), Offset(0)}};
  view_.local_start = view_.pending_start = Offset(0);
  view_.policy.retention_ms = 100;
  add(30, 40, 1, SegmentState::kCopyStarted);
  EXPECT_EQ(deleted(plan(115)), (Starts{0, 30}));
  EXPECT_EQ(plan(115).log_start, Offset(0));
  view_.all_replicas_in_sync = false;
  EXPECT_EQ(deleted(plan(115)), Starts{});
}

TEST_F(RemoteRetention, DisablingSparesLaterUploads) {
  const SegmentTable then = table_;
  add(30, 35, 3);
  EXPECT_EQ(plan_disabling(view_, table_, then, 0, 100).log_start, Offset(0));
  EXPECT_EQ(deleted(plan_disabling(view_, table_, then, 0, 100)), Starts{});
  view_.agreed_start = view_.log_start = Offset(20);
  EXPECT_EQ(deleted(plan_disabling(view_, table_, then, 0, 100)), Starts{});
  view_.policy.delete_on_disable = true;
  EXPECT_EQ(deleted(plan_disabling(view_, table_, then, 0, 100)), (Starts{0, 10}));
  view_.policy.compacts = true;
  EXPECT_EQ(deleted(plan_disabling(view_, table_, then, 0, 100)), (Starts{0, 10, 20}));
}

TEST(UploadPlanner, EitherLagMakesASegmentDue) {
  const auto due = [](const TierPolicy& policy, WallMs newest_ms = 900) {
    return upload_due_at({.policy = policy, .pending_bytes = 150}, 100, newest_ms, 1000);
  };
  EXPECT_EQ(due({}), 900);
  EXPECT_EQ(due({.uploads = false}), std::nullopt);
  EXPECT_EQ(due({.copy_lag_ms = 500, .copy_lag_bytes = 51}), 1400);
  EXPECT_EQ(due({.copy_lag_ms = 500, .copy_lag_bytes = 50}), 1000);
  EXPECT_EQ(due({.copy_lag_ms = 500}, INT64_MAX), 1000);
  EXPECT_EQ(due({.copy_lag_ms = -1}), std::nullopt);
}

TEST(StreamCheck, FindsAFlippedBitInPiecesOfAnySize) {
  constexpr size_t kSize = 70;
  std::vector<uint8_t> bytes(2 * kSize, kMagic2);
  for (const size_t i : {0U, 1U}) {
    uint8_t* batch = bytes.data() + i * kSize;
    stamp_batch(batch, Offset(static_cast<int64_t>(2 * i)), LeaderEpoch(0));
    store_be<int32_t>(batch + 23, 1);  // two offsets
    store_be<int32_t>(batch + 8, kSize - kBatchOverhead);
    store_be<uint32_t>(batch + 17, crc32c(Bytes(batch, kSize).subspan(kCrcCoverageStart)));
  }
  const auto passes = [&](size_t piece) {
    LeaderEpochs epochs;
    epochs.assign(LeaderEpoch(0), Offset(0));
    StreamCheck check(Offset(0), Offset(4), std::ssize(bytes), epochs);
    for (size_t at = 0; at < bytes.size(); at += piece)
      if (!check.add(Bytes(bytes).subspan(at, std::min(piece, bytes.size() - at)))) return false;
    return true;
  };
  for (size_t i = 0; i < bytes.size(); ++i) {
    EXPECT_TRUE(passes(i + 1));
    bytes[i] ^= 1;
    EXPECT_FALSE(passes(13)) << i;
    bytes[i] ^= 1;
  }
  bytes[kSize + kMagicOffset] = 0;
  EXPECT_FALSE(passes(13));
  uint8_t* message = bytes.data() + kSize;
  store_be<uint32_t>(message + kBatchOverhead,
                     crc32_gzip_refl(0, message + kMagicOffset, kSize - kMagicOffset));
  EXPECT_TRUE(passes(13)) << "a message of format 0";
}

}  // namespace
}  // namespace moldau::tiered
