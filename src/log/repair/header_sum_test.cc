// The sum of a segment's headers shows the offsets and leader epochs that look right beside their neighbours.
#include "log/testdata/harmed_log.h"

namespace moldau {
namespace {

constexpr int kOffsetAndEpochBits = 16 * 8;  // the length lies between them

// Eight batches in one flushed segment, with wide gaps between them, as after compaction.
struct SparseLog : test::HarmedLog {
  SparseLog() {
    EXPECT_TRUE(detached([&](Log& old) { return old.truncate_fully_and_start_at(Offset(0), now); }));
    places.clear();
    for (int i = 0; i < 8; ++i) {
      places.emplace_back(Offset(0), log->size());
      EXPECT_TRUE(follow(test::make_batch({.base_offset = 5 + (i * 20), .leader_epoch = i / 3})));
    }
    EXPECT_TRUE(log->roll(now) && flush());
    batches = test::stored_batches(*disk, *log);
    end = log->log_end();
  }
  Status restore_all() {
    std::vector<uint8_t> bytes;
    for (const auto& batch : batches) test::append_to(bytes, batch.bytes);
    return detached([&](Log& bad) { return replace_damaged(bad, Offset(0), end, bytes, now); });
  }
};

TEST(HeaderSumTest, AScrubFindsAnyFlipInAFlushedHeader) {
  for (const size_t batch : {0, 2, 3, 7})
    for (int bit = 0; bit < kOffsetAndEpochBits && !HasFailure(); ++bit) {
      SCOPED_TRACE(testing::Message() << "batch " << batch << " bit " << bit);
      SparseLog h;
      h.flip(batch, bit / 8, bit % 8);
      ASSERT_TRUE(h.open(h.end));
      h.scrub();
      ASSERT_TRUE(h.log->damage().contains(h.batches[batch].base));
      ASSERT_TRUE(h.restore_all());
      h.scrub();
      EXPECT_FALSE(h.log->damage().any());
      EXPECT_EQ(test::stored_batches(*h.disk, *h.log), h.batches);
    }
}

TEST(HeaderSumTest, AnOldSegmentGetsItsSumAtItsNextScrub) {
  SparseLog h;
  ASSERT_TRUE(h.close());
  h.remove_manifest_mark();
  ASSERT_TRUE(h.open(h.end, true));
  h.scrub();
  ASSERT_TRUE(h.close());
  h.flip(3, 7, 1);
  ASSERT_TRUE(h.open(h.end, true));
  h.scrub();
  EXPECT_EQ(h.ranges(), (test::OffsetSpans{{0, h.end.value}}));
}

TEST(HeaderSumTest, ATruncationKeepsTheSumOfWhatStays) {
  for (const bool flipped : {false, true}) {
    SparseLog h;
    if (flipped) h.flip(1, 7, 1);
    ASSERT_TRUE(h.detached([&](Log& log) { return log.truncate_to(h.batches[5].base, h.now); }));
    h.scrub();
    EXPECT_EQ(h.log->damage().any(), flipped);
  }
}

TEST(HeaderSumTest, TheOnlyCopyServesItsRecordsAgain) {
  SparseLog h;
  h.flip(3, 7, 1);
  h.scrub();
  ASSERT_FALSE(h.read(0));
  ASSERT_TRUE(h.detached([&](Log& log) { return accept_headers(log, Offset(0), h.now); }));
  ASSERT_TRUE(h.open(h.end));
  h.scrub();
  EXPECT_TRUE(h.read(0) && !h.log->damage().any());
}

TEST(HeaderSumTest, AfterACrashAReplicaFetchesAChangedTailAgain) {
  for (const size_t batch : {29, 30, 39})
    for (int bit = 0; bit < kOffsetAndEpochBits && !HasFailure(); ++bit) {
      SCOPED_TRACE(testing::Message() << "batch " << batch << " bit " << bit);
      test::HarmedLog h(false, 20);
      h.how.witnessed = extent_of(*h.log);
      h.flip(batch, bit / 8, bit % 8);
      ASSERT_TRUE(h.open());
      const auto kept = test::stored_batches(*h.disk, *h.log);
      ASSERT_TRUE(kept.size() >= 20 && kept.size() <= batch);
      EXPECT_TRUE(std::equal(kept.begin(), kept.end(), h.batches.begin()));
    }
}

TEST(HeaderSumTest, ARaisedOffsetBeforeDamageDoesNotEndAnUnflushedLog) {
  test::HarmedLog h(false, 20);
  h.how.is_replicated = true;
  h.flip(35, 5), h.flip(36);
  ASSERT_TRUE(h.open());
  EXPECT_EQ(h.log->log_end(), h.batches[35].base);
}

}  // namespace
}  // namespace moldau
