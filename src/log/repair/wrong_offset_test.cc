// No checksum covers a batch's base offset, and a search by offset trusts it.
#include "log/journal/journal_format.h"
#include "log/testdata/harmed_log.h"

namespace moldau {
namespace {

constexpr int64_t kLowestOffsetByte = 7;

TEST(WrongOffsetTest, ATruncationDoesNotCutAtARaisedBatch) {
  for (size_t harmed = 10; harmed < 20; ++harmed)
    for (size_t cut = harmed + 1; cut < 20; ++cut)
      for (int bit = 0; bit < 5 && !HasFailure(); ++bit) {
        SCOPED_TRACE(testing::Message() << "batch " << harmed << " bit " << bit << " cut " << cut);
        test::HarmedLog h;
        h.flip(harmed, kLowestOffsetByte, bit);
        ASSERT_TRUE(h.detached([&](Log& log) { return log.truncate_to(h.batches[cut].base, h.now); }));
        ASSERT_EQ(h.log->log_end(), h.batches[cut].base);
        h.scrub();
        ASSERT_EQ(h.ranges(), h.span(harmed, harmed));
        h.batches.resize(cut);
        h.expect_served_or_known();
      }
}

TEST(WrongOffsetTest, ATruncationIntoAGapNoticesABatchThatWasRaisedOutOfItsSegment) {
  test::Fixture f;
  f.options.segment_bytes = f.options.index_interval_bytes = 1 << 20;
  ASSERT_TRUE(f.open(Offset(0), true));
  const auto add = [&](int64_t base) {
    return f.follow(test::make_batch({.base_offset = base, .leader_epoch = 1}));
  };
  ASSERT_TRUE(add(0));
  const int64_t position = f.log->segments().back().size;
  ASSERT_TRUE(add(1) && add(10));
  ASSERT_TRUE(f.detached([&](Log& log) { return log.truncate_to(Offset(8), f.now); }));
  ASSERT_TRUE(f.log->roll(f.now));  // the first segment ends with a gap from 2 to 7
  ASSERT_TRUE(add(8) && add(40) && f.flush());
  f.disk->flip_bit(std::string(test::kDirectory) + "/" + offset_file_name(Offset(0), kLogSuffix),
                   position + kLowestOffsetByte, 4);
  ASSERT_TRUE(f.detached([&](Log& log) { return log.truncate_to(Offset(5), f.now); }));
  EXPECT_TRUE(f.log->damage().contains(Offset(1)));
}

TEST(WrongOffsetTest, TheMarkOfAReplayedJournalShowsARaisedLastBatch) {
  test::HarmedLog h(/*flushed=*/false, /*segment_batches=*/40);
  const ReplayedMark mark{h.end, h.log->active_base(), h.log->segments().back().size};
  ASSERT_TRUE(
      h.disk->open(std::string(test::kDirectory) + "/" + replayed_mark_name(make_journal_token(1), mark),
                   io::OpenMode::kCreate));
  h.flip(39, kLowestOffsetByte - 1);
  ASSERT_TRUE(h.open(Offset(0)));
  EXPECT_LE(h.log->log_end(), h.end);
}

TEST(WrongOffsetTest, KnownDamageHidesNoMovedBatchFromARead) {
  for (size_t known = 11; known < 19; ++known)
    for (const size_t harmed : {known - 1, known + 1})
      for (int bit = 0; bit < 64 && !HasFailure(); ++bit) {
        SCOPED_TRACE(testing::Message() << "known " << known << " batch " << harmed << " bit " << bit);
        test::HarmedLog h;
        h.flip(known);
        h.scrub();
        h.flip(harmed, bit / 8, bit % 8);
        for (size_t i = 10; i < 20; ++i)
          if (const auto found = h.read(i)) EXPECT_EQ(test::bytes_of(found->range), h.batches[i].bytes) << i;
        EXPECT_FALSE(h.log->damage().suspects().empty());
      }
}

TEST(WrongOffsetTest, AMovedLogVerifiesItsLatestBatches) {
  test::HarmedLog h;
  h.flip(39, 1);
  h.log->on_renamed(std::string(test::kDirectory));
  std::vector<uint8_t> page(4096);  // the copy is in the page cache
  ASSERT_TRUE((*h.disk->open(h.file(39), io::OpenMode::kRead))->read_at(0, page));
  EXPECT_FALSE(h.read(39));
}

}  // namespace
}  // namespace moldau
