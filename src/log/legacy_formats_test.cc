// A log with messages of formats 0 and 1: replicated, recovered, searched, truncated and compacted.
#include <gtest/gtest.h>

#include "log/compaction/log_cleaning.h"
#include "log/testdata/log_fixture.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"
#include "record/testdata/legacy_messages.h"

namespace moldau {
namespace {

using test::legacy_message;
using test::legacy_wrapper;
using test::PlainRecord;
using PlainRecords = std::vector<PlainRecord>;

struct LegacyLog : testing::Test, test::Fixture {
  void SetUp() override {
    options.segment_bytes = 1 << 20;
    options.index_interval_bytes = 0;
    options.delete_retention_ms = 100;
    ASSERT_TRUE(open());
  }
  void replicate(const std::string& bytes) {
    const auto appended = follow({bytes.begin(), bytes.end()});
    ASSERT_TRUE(appended) << appended.error().message;
  }
  static std::string format_2(const PlainRecord& r) {
    BatchBuilder builder({.base_offset = Offset(r.offset), .leader_epoch = LeaderEpoch(4), .level = {}});
    builder.add(r.timestamp, as_bytes(r.key.value()),
                r.value ? std::optional(as_bytes(*r.value)) : std::nullopt);
    return builder.build();
  }
  // Offsets 0 to 13 in one segment.
  void replicate_mixed() {
    replicate(
        legacy_message(0, {0, "a", "0"}) +
        legacy_wrapper(0, Codec::kLz4, {{1, "b", "1"}, {2, "c", "2"}, {3, "a", "3"}}) +
        legacy_message(1, {4, "d", "4", 1000}) +
        legacy_wrapper(
            1, Codec::kGzip,
            {{5, "e", "5", 1010}, {6, "b", "6", 1900}, {7, "f", "7", 1020}, {8, "d", std::nullopt, 1030}}) +
        legacy_wrapper(1, Codec::kSnappy, {{9, "g", "9", 1}, {10, "h", "10", 2}, {11, "g", "11", 3}}, 1500) +
        format_2({12, "e", "12", 1600}) + legacy_message(1, {13, "i", "13", 1700}));
  }
  PlainRecords stored() {
    PlainRecords out;
    RecordReader reader;
    for (const auto& batch : test::stored_batches(*disk, *log))
      EXPECT_TRUE(reader
                      .for_each_stored(batch.bytes,
                                       [&](const RecordView& record) {
                                         out.push_back(PlainRecord::of(record));
                                         return Visit::kNext;
                                       })
                      .ok());
    return out;
  }
  // Rolls, then cleans once.
  void compact() {
    options.cleanup_compact = true;
    log->update_options(options);
    ASSERT_TRUE(log->roll(now));
    ASSERT_TRUE(flush());
    const auto section = log->complete_dirty_scan(log->prepare_dirty_scan(now), now, log->log_end());
    ASSERT_TRUE(section);
    const auto work = log->prepare_cleaning(*section, {.map = {}, .secret = {1, 2}}, now);
    ASSERT_TRUE(work);
    while (work->turn() != LogCleaning::Turn::kOver) {
      if (work->turn() == LogCleaning::Turn::kPool)
        work->run(1 << 20);
      else
        log->advance_cleaning(*work);
    }
    const Status done = log->complete_cleaning(*work);
    ASSERT_TRUE(done) << done.error().message;
  }
  std::pair<int64_t, WallMs> search(WallMs timestamp) {
    const auto found = find(timestamp).value().value_or(TimestampSearch::Found{});
    return {found.offset.value, found.timestamp};
  }
};

TEST_F(LegacyLog, EveryOffsetIsReadBeforeAndAfterRecovery) {
  replicate_mixed();
  const auto batches = test::stored_batches(*disk, *log);
  ASSERT_EQ(batches.size(), 7u);
  for (int start = 0; start < 3; ++start) {
    ASSERT_EQ(log->log_end(), Offset(14)) << lines.text();
    for (Offset offset(0); offset < log->log_end(); ++offset) {
      const auto read =
          test::read_now(*log, {.offset = offset, .min_one_message = true, .upper_bound = log->log_end()});
      const auto holder = std::ranges::find_if(batches, [&](const auto& b) { return b.last >= offset; });
      EXPECT_EQ(test::bytes_of(read.value().range), holder->bytes) << offset.value;
    }
    const bool clean = start == 1;
    if (clean) {
      ASSERT_TRUE(close());
    }
    ASSERT_TRUE(open(Offset(0), clean));
  }
}

TEST_F(LegacyLog, SearchByTimeFindsTheInnerRecord) {
  replicate_mixed();
  using Hit = std::pair<int64_t, WallMs>;
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(search(0), Hit(4, 1000));
    EXPECT_EQ(search(1001), Hit(5, 1010));
    EXPECT_EQ(search(1011), Hit(6, 1900));
    EXPECT_EQ(search(1901), Hit(-1, -1));
    EXPECT_EQ(search(kMaxTimestamp), Hit(6, 1900));
    ASSERT_TRUE(open(Offset(0)));
  }
  ASSERT_TRUE(log->advance_log_start(Offset(7), log->log_end(), "a test"));
  EXPECT_EQ(search(0), Hit(7, 1020));
  EXPECT_EQ(search(1031), Hit(9, 1500)) << "LogAppendTime";
}

TEST_F(LegacyLog, SearchByTimeDoesNotReadAWholeSegmentOfFormat0) {
  for (int64_t offset = 0; offset < 500; ++offset) replicate(legacy_message(0, {offset, "k", "v"}));
  ASSERT_TRUE(log->roll(now));
  replicate(format_2({500, "k", "v", 1000}));
  ASSERT_TRUE(close());
  ASSERT_TRUE(open(Offset(501), true));
  const int64_t before = disk->calls(sim::DiskCall::kRead);
  EXPECT_EQ(search(1).first, 500);
  EXPECT_LT(disk->calls(sim::DiskCall::kRead) - before, 30);
}

TEST_F(LegacyLog, TruncationInsideAWrapperEndsAtItsFirstOffset) {
  replicate_mixed();
  for (const auto& [to, end] : {std::pair{11, 9}, {6, 5}, {2, 1}}) {
    ASSERT_TRUE(detached([&, to = to](Log& it) { return it.truncate_to(Offset(to), now); }));
    EXPECT_EQ(log->log_end(), Offset(end));
    EXPECT_EQ(stored().back().offset, end - 1);
  }
}

TEST_F(LegacyLog, SegmentThatBeginsWithAWrapperHasItsFirstOffset) {
  options.segment_bytes = 100;
  log->update_options(options);
  replicate(legacy_message(1, {0, "a", std::string(50, 'v'), 1}));
  replicate(legacy_wrapper(1, Codec::kGzip, {{1, "b", "1", 1}, {2, "c", "2", 1}}));
  EXPECT_EQ(log->active_base(), Offset(1));
}

TEST_F(LegacyLog, CompactionConvertsToFormat2AndExpiresTombstones) {
  replicate_mixed();
  compact();
  PlainRecords expected = {{2, "c", "2"},
                           {3, "a", "3"},
                           {6, "b", "6", 1900},
                           {7, "f", "7", 1020},
                           {8, "d", std::nullopt, 1030},
                           {10, "h", "10", 1500},
                           {11, "g", "11", 1500},
                           {12, "e", "12", 1600},
                           {13, "i", "13", 1700}};
  EXPECT_EQ(stored(), expected);
  std::vector<Codec> codecs;
  for (const auto& batch : test::stored_batches(*disk, *log)) {
    ASSERT_FALSE(is_legacy(batch.bytes));
    codecs.push_back(BatchHeader(batch.bytes.data()).codec());
  }
  EXPECT_EQ(codecs, (std::vector{Codec::kLz4, Codec::kGzip, Codec::kSnappy, Codec::kNone, Codec::kNone}));

  now += options.delete_retention_ms;
  expected.erase(expected.begin() + 4);
  expected.push_back({14, "j", "14", now});
  replicate(format_2(expected.back()));
  compact();
  ASSERT_TRUE(open(Offset(0)));
  EXPECT_EQ(stored(), expected);
}

TEST_F(LegacyLog, CompactionKeepsTheLastOffsetOfTheRound) {
  replicate(legacy_message(1, {0, "a", "0", 1}) + legacy_message(1, {1, std::nullopt, "no key", 1}));
  compact();
  EXPECT_EQ(stored(), (PlainRecords{{0, "a", "0", 1}}));
  EXPECT_EQ(test::stored_batches(*disk, *log).back().last, Offset(1));
}

TEST_F(LegacyLog, LogMayStartInsideAWrapper) {
  ASSERT_TRUE(detached([&](Log& it) { return it.truncate_fully_and_start_at(Offset(6), now); }));
  replicate(legacy_wrapper(1, Codec::kGzip, {{5, "a", "5", 1}, {6, "b", "6", 1}, {7, "c", "7", 1}}));
  ASSERT_TRUE(open(Offset(6), false, Offset(6)));
  EXPECT_EQ(log->log_end(), Offset(8));
  compact();
  EXPECT_EQ(stored(), (PlainRecords{{6, "b", "6", 1}, {7, "c", "7", 1}}));
}

TEST_F(LegacyLog, MessagesBelowTheCleanerCheckpointAreMappedAgain) {
  replicate(legacy_message(1, {0, "k", "deleted", 1}) + format_2({1, "k", std::nullopt, 1}));
  ASSERT_TRUE(log->roll(now));
  ASSERT_TRUE(close());
  how.cleaned_to = Offset(2);  // as a release leaves it that did not compact formats 0 and 1
  ASSERT_TRUE(open(Offset(2), true));
  for (int64_t offset = 2; offset < 5; ++offset) {
    replicate(format_2({offset, "other", "v", 1}));
    compact();
    now += options.delete_retention_ms;
  }
  EXPECT_EQ(stored(), (PlainRecords{{4, "other", "v", 1}}));
}

TEST_F(LegacyLog, SegmentWithoutTimestampsRollsByItsOwnAge) {
  options.segment_ms = 100;
  log->update_options(options);
  for (int64_t offset = 0; offset < 9; ++offset, now += 40) {
    replicate(legacy_message(0, {offset, "k", "v"}));
    EXPECT_EQ(log->active_base(), Offset(offset / 3 * 3));
  }
}

TEST_F(LegacyLog, CleanedSegmentKeepsTheModificationTimeOfItsLastSource) {
  disk->set_clock([this] { return now; });
  replicate(legacy_message(0, {0, "a", "0"}));
  ASSERT_TRUE(log->roll(now));
  now += 1000;
  const WallMs written = now;
  replicate(legacy_message(0, {1, "b", "1"}));
  now += 1000;
  compact();
  ASSERT_EQ(log->segment_count(), 2);
  EXPECT_EQ(
      disk->status(log->directory() + "/" + offset_file_name(Offset(0), kLogSuffix)).value().modified_ms,
      written);
}

TEST_F(LegacyLog, FollowerAppendsMoreThanSegmentBytes) {
  options.segment_bytes = 100;
  log->update_options(options);
  const std::string large(200, 'v');
  replicate(format_2({0, "a", large, 1}) + format_2({1, "b", large, 1}));
  replicate(format_2({2, "a", large, 1}));
  EXPECT_EQ(log->active_base(), Offset(2));
  EXPECT_EQ(append({.value_bytes = 200}).error().code, ErrorCode::kRecordListTooLarge);
  compact();
  EXPECT_EQ(stored(), (PlainRecords{{1, "b", large, 1}, {2, "a", large, 1}}));
}

}  // namespace
}  // namespace moldau
