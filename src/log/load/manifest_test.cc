#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "log/repair/log_repair.h"
#include "log/repair/segment_check.h"
#include "log/testdata/keyed_log.h"

namespace moldau::test {
namespace {

using sim::DiskCall;
using sim::SimFileSystem;
using Spans = std::vector<std::pair<int64_t, int64_t>>;

std::string in_log(std::string_view name) {
  return fmt::format("{}/{}", kDirectory, name);
}

std::string log_file(Offset base) {
  return in_log(offset_file_name(base, kLogSuffix));
}

void remove_segment(SimFileSystem& disk, Offset base) {
  for (const std::string_view suffix : kSegmentSuffixes)
    ASSERT_TRUE(disk.remove_all(in_log(offset_file_name(base, suffix))));
}

Spans damaged_spans(const Log& log) {
  Spans spans;
  for (const DamagedRange& range : log.damage().ranges())
    spans.emplace_back(range.first.value, range.end.value);
  return spans;
}

// Offsets 0 to 59 in six flushed segments of ten, and two epochs.
struct ManifestTest : testing::Test, Fixture {
  ManifestTest() {
    options.segment_bytes = 2500;
    how.topic_id = {1, 2};
    EXPECT_TRUE(open(Offset(0), true));
    for (int i = 0; i < 60; ++i) {
      if (i % 10 == 0) EXPECT_TRUE(log->roll(now));
      BatchBuilder builder({});
      builder.add(now, as_bytes(fmt::format("key {}", i % 5 == 0 ? i : 1)), as_bytes("value"));
      const std::string batch = builder.build();
      EXPECT_TRUE(append_bytes({batch.begin(), batch.end()}, {.leader_epoch = LeaderEpoch(1 + (i / 35))}));
    }
    EXPECT_TRUE(flush());
  }

  Status compact() {
    options.cleanup_compact = true;
    log->update_options(options);
    TRY_ASSIGN(const DirtySection section,
               log->complete_dirty_scan(log->prepare_dirty_scan(now), now, log->log_end()));
    const auto work = log->prepare_cleaning(section, {}, now);
    while (work->turn() != LogCleaning::Turn::kOver)
      work->turn() == LogCleaning::Turn::kPool ? static_cast<void>(work->run(1 << 20))
                                               : log->advance_cleaning(*work);
    return log->complete_cleaning(*work);
  }

  // As a running node does.
  Spans check_first_segment() {
    for (const auto work = SegmentCheck::prepare(*log, Offset(0)); !work->done();) {
      work->run(1 << 20);
      EXPECT_TRUE(work->advance(*log, now));
    }
    return damaged_spans(*log);
  }

  Status trim(Offset to) {
    TRY(log->advance_log_start(to, log->log_end(), "a test"));
    TRY(retain(log->log_end()));
    return {};
  }

  // Crashes the edit at each disk call. Then each closed segment below `kept_end` vanishes in turn, and exactly that must show.
  void sweep(Offset kept_end, const std::function<Status()>& edit, const Spans& known = {}) {
    const auto images = std::make_shared<std::vector<std::unique_ptr<SimFileSystem>>>();
    const auto crash = [this, images](DiskCall, const std::string&) {
      images->push_back(disk->clone(1));
      images->push_back(disk->after_power_loss(images->size()));
      images->push_back(disk->after_power_loss(1, sim::Loss::kEverything));
    };
    disk->observe(crash);
    ASSERT_TRUE(edit());
    crash(DiskCall::kStat, {});
    for (size_t i = 0; i < images->size() && !HasFailure(); ++i)
      expect_exact_losses(*(*images)[i], kept_end, known);
    EXPECT_GT(losses, 10);
  }

  void expect_exact_losses(SimFileSystem& image, Offset kept_end, const Spans& known) {
    SCOPED_TRACE(image.tree());
    Fixture whole(image.clone(1));
    whole.how.only_copy = true;
    ASSERT_TRUE(whole.open(Offset(60)));
    const Spans before = damaged_spans(*whole.log);
    ASSERT_TRUE(before.empty() || before == known) << whole.lines.text();
    Fixture unlisted(image.clone(1));
    ASSERT_TRUE(unlisted.disk->remove(in_log(kManifestFile)) && unlisted.open(Offset(0)));
    if (known.empty()) ASSERT_EQ(damaged_spans(*unlisted.log), Spans()) << unlisted.lines.text();
    const auto segments = whole.log->segments();
    for (size_t i = 0; i + 1 < segments.size() && segments[i + 1].base <= kept_end; ++i) {
      const Offset base = segments[i].base, end = segments[i + 1].base;
      if (end <= whole.log->log_start() || *image.exists(log_file(base) + ".swap")) continue;
      Fixture lost(image.clone(1));
      remove_segment(*lost.disk, base);
      ASSERT_TRUE(lost.open(Offset(i % 2 == 0 ? 0 : 60)));
      Spans expected = before;
      std::erase_if(expected,
                    [&](const auto& span) { return span.first >= base.value && span.first < end.value; });
      expected.emplace_back(base.value, end.value);
      std::ranges::sort(expected);
      ASSERT_EQ(damaged_spans(*lost.log), expected) << lost.lines.text();
      ASSERT_EQ(lost.log->log_end(), whole.log->log_end());
      ++losses;
    }
  }

  int losses = 0;
};

TEST_F(ManifestTest, ALossShowsExactlyAfterACrashInARoll) {
  sweep(Offset(60), [&] { return log->roll(now) ? flush() : fail(ErrorCode::kKafkaStorageError); });
}

TEST_F(ManifestTest, ALossShowsExactlyAfterACrashInRetention) {
  sweep(Offset(60), [&] { return trim(Offset(25)); });
}

TEST_F(ManifestTest, ALossShowsExactlyAfterACrashInCompaction) {
  sweep(Offset(60), [&] { return compact(); });
  EXPECT_LT(log->segment_count(), 5);
}

TEST_F(ManifestTest, ALossShowsExactlyAfterACrashInATruncation) {
  sweep(Offset(30), [&] { return detached([&](Log& cut) { return cut.truncate_to(Offset(35), now); }); });
}

TEST_F(ManifestTest, ALossShowsExactlyAfterACrashInARestart) {
  sweep(Offset(60),
        [&] { return detached([&](Log& old) { return old.truncate_fully_and_start_at(Offset(90), now); }); });
}

TEST_F(ManifestTest, ALossShowsExactlyAfterACrashInARepair) {
  disk->flip_bit(log_file(Offset(20)), 65);
  ASSERT_TRUE(open());
  sweep(Offset(50),
        [&] { return detached([&](Log& bad) { return skip_damaged(bad, Offset(0), Offset(60), now); }); },
        {{20, 21}});
}

TEST_F(ManifestTest, ItOverrulesKafkasFiles) {
  ASSERT_TRUE(log->advance_log_start(Offset(3), Offset(60), "a test") && close());
  const std::string epochs = *disk->read_whole(in_log(kLeaderEpochFile));
  for (const bool clean : {true, false})
    for (const int log_start : {0, 43, 900}) {
      ASSERT_TRUE(disk->replace(in_log(kLeaderEpochFile), as_bytes("0\n2\n1 3\n2 15\n")));
      how.cleaned_to = Offset(40);
      ASSERT_TRUE(open(Offset(60), clean, Offset(log_start)) && flush());
      EXPECT_EQ(log->log_start(), Offset(3));
      EXPECT_EQ(log->cleaned_to(), std::nullopt);
      EXPECT_EQ(*disk->read_whole(in_log(kLeaderEpochFile)), epochs);
    }
}

TEST_F(ManifestTest, ItRestoresTheTopicIdWhileItIsCurrent) {
  for (const Uuid expected : {Uuid{1, 2}, Uuid{1, 3}}) {
    ASSERT_TRUE(disk->replace(in_log(kPartitionMetadataFile), as_bytes(format_partition_metadata({1, 3}))));
    EXPECT_EQ(LogDirectory::open(*disk, lines, {.root = kRoot}).value()->found().front().topic_id, expected);
    EXPECT_EQ(*disk->read_whole(in_log(kPartitionMetadataFile)), format_partition_metadata(expected));
    remove_manifest_mark();
  }
}

TEST_F(ManifestTest, ItIsRebuiltAfterAnotherProgramHasChangedTheLog) {
  remove_manifest_mark();
  for (const int base : {0, 50}) remove_segment(*disk, Offset(base));
  how.only_copy = true;
  ASSERT_TRUE(open(Offset(50), true, Offset(12)));
  EXPECT_EQ(std::pair(log->log_start(), log->log_end()), std::pair(Offset(12), Offset(50)));
  remove_segment(*disk, Offset(20));
  ASSERT_TRUE(open());
  EXPECT_EQ(damaged_spans(*log), (Spans{{20, 30}}));
}

TEST_F(ManifestTest, AnOldCopyOrAFlippedBitRaisesNoFalseAlarm) {
  const std::string old_copy = *disk->read_whole(in_log(kManifestFile));
  ASSERT_TRUE(trim(Offset(20)));
  for (int64_t byte = -1; byte < std::ssize(old_copy); byte += 23) {
    Fixture harmed(disk->clone(1));
    if (byte < 0)
      ASSERT_TRUE(harmed.disk->replace(in_log(kManifestFile), as_bytes(old_copy)));
    else
      harmed.disk->flip_bit(in_log(kManifestFile), byte);
    ASSERT_TRUE(harmed.open());
    EXPECT_FALSE(harmed.log->damage().any()) << byte;
    EXPECT_EQ(std::pair(harmed.log->log_start(), harmed.log->log_end()), std::pair(Offset(20), Offset(60)));
  }
}

TEST_F(ManifestTest, SegmentsThatAreLostTogetherWithItShow) {
  ASSERT_TRUE(trim(Offset(3)) && close() && disk->remove(in_log(kManifestFile)));
  for (const int base : {0, 30}) remove_segment(*disk, Offset(base));
  for (const bool clean : {true, false}) {
    Fixture harmed(disk->clone(1));
    harmed.how.only_copy = true;
    for (int start = 0; start < 2; ++start) {
      ASSERT_TRUE(harmed.open(Offset(60), clean));
      EXPECT_EQ(harmed.log->log_start(), Offset(3));
      EXPECT_EQ(damaged_spans(*harmed.log), (Spans{{0, 10}, {30, 40}}));
    }
  }
}

TEST_F(ManifestTest, WithoutAMarkOnlyAnUnexplainedLogStartIsDoubted) {
  ASSERT_TRUE(trim(Offset(10)) && close());
  how.is_replicated = true;
  remove_manifest_mark();
  ASSERT_TRUE(open(Offset(60), true));
  EXPECT_FALSE(log->damage().any());

  remove_manifest_mark();
  remove_segment(*disk, Offset(10));
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(open(Offset(60), start == 0));
    EXPECT_EQ(log->log_start(), Offset(10));
    EXPECT_TRUE(log->damage().contains(Offset(10)));
    EXPECT_EQ(log->damage().presumed_end(), Offset(20));
  }
}

TEST_F(ManifestTest, AnotherProgramsRetentionExplainsTheLogStart) {
  remove_manifest_mark();
  remove_segment(*disk, Offset(0));
  const std::string row = "10 0 0 0\n";
  for (const std::string& trace : {in_log("segment-list-start"), log_file(Offset(0)) + ".deleted"}) {
    Fixture crashed(disk->clone(1));
    crashed.how.is_replicated = true;
    ASSERT_TRUE(
        crashed.disk->replace(trace, as_bytes(fmt::format("{}crc32c {:08x}\n", row, crc32c(as_bytes(row))))));
    ASSERT_TRUE(crashed.open());
    EXPECT_EQ(crashed.log->log_start(), Offset(10)) << trace;
  }
}

TEST_F(ManifestTest, ItsLossOutlastsAStartThatFails) {
  ASSERT_TRUE(close() && disk->remove(in_log(kManifestFile)));
  remove_segment(*disk, Offset(0));
  std::vector<std::unique_ptr<SimFileSystem>> images;
  disk->observe([&](DiskCall call, const std::string&) {
    if (call == DiskCall::kRead) images.push_back(disk->clone(1));
  });
  ASSERT_TRUE(open(Offset(60), true));
  disk->observe({});
  ASSERT_FALSE(images.empty());
  for (auto& image : images) {
    Fixture next(std::move(image));
    ASSERT_TRUE(next.open(Offset(60)));
    EXPECT_EQ(damaged_spans(*next.log), (Spans{{0, 10}}));
  }
}

TEST_F(ManifestTest, ItsLossMakesNoDamageOfWhatCompactionHasRemoved) {
  options.segment_bytes = 900;
  ASSERT_TRUE(compact());
  how.cleaned_to = log->cleaned_to();
  ASSERT_TRUE(close() && disk->remove(in_log(kManifestFile)) && open(Offset(60), true));
  EXPECT_EQ(damaged_spans(*log), Spans());
}

TEST_F(ManifestTest, ACompactedSegmentThatIsLostTogetherWithItShows) {
  options.segment_bytes = 900;
  ASSERT_TRUE(compact());
  how.cleaned_to = log->cleaned_to();
  ASSERT_TRUE(close() && disk->remove(in_log(kManifestFile)));
  remove_segment(*disk, Offset(20));
  ASSERT_TRUE(open(Offset(60), true));
  EXPECT_TRUE(log->damage().contains(Offset(20)) && log->damage().contains(Offset(25)));
}

TEST_F(ManifestTest, ASegmentFromBeforeACompactionIsNotServed) {
  const std::string old_copy = *disk->read_whole(log_file(Offset(0)));
  options.segment_bytes = 900;
  ASSERT_TRUE(compact() && close());
  ASSERT_TRUE(disk->replace(log_file(Offset(0)), as_bytes(old_copy)));
  ASSERT_TRUE(open(Offset(60), true));
  EXPECT_EQ(damaged_spans(*log), (Spans{{0, 10}}));
}

TEST_F(ManifestTest, ASegmentFromBeforeAMergeIsNotServed) {
  const std::string old_copy = *disk->read_whole(log_file(Offset(0)));
  options.segment_bytes = 10000;
  ASSERT_TRUE(compact());
  ASSERT_GT(log->segments().front().size, std::ssize(old_copy));
  ASSERT_TRUE(close() && disk->replace(log_file(Offset(0)), as_bytes(old_copy)));
  ASSERT_TRUE(open(Offset(60), true));
  EXPECT_EQ(damaged_spans(*log), (Spans{{0, 50}}));
}

TEST_F(ManifestTest, AnOpenLogRejectsAllOfASegmentFromBeforeAMerge) {
  const std::string old_copy = *disk->read_whole(log_file(Offset(0)));
  options.segment_bytes = 10000;
  ASSERT_TRUE(compact());
  ASSERT_TRUE(disk->replace(log_file(Offset(0)), as_bytes(old_copy)));
  EXPECT_EQ(check_first_segment(), (Spans{{0, 50}}));
}

TEST_F(ManifestTest, AnOpenLogRejectsAllOfASegmentFromBeforeACompaction) {
  const std::string old_copy = *disk->read_whole(log_file(Offset(0)));
  options.segment_bytes = 900;
  ASSERT_TRUE(compact());
  const std::string compacted = *disk->read_whole(log_file(Offset(0)));
  ASSERT_TRUE(disk->replace(log_file(Offset(0)), as_bytes(old_copy)));
  EXPECT_EQ(check_first_segment(), (Spans{{0, 10}}));
  ASSERT_TRUE(flush() && open(Offset(60)));
  EXPECT_EQ(damaged_spans(*log), (Spans{{0, 10}})) << "a start does not take the copy back";
  ASSERT_TRUE(
      detached([&](Log& l) { return replace_damaged(l, Offset(0), Offset(10), as_bytes(compacted), now); }));
  EXPECT_EQ(*disk->read_whole(log_file(Offset(0))), compacted);
  EXPECT_EQ(check_first_segment(), Spans{});
}

TEST_F(ManifestTest, AnOpenLogKeepsTheBatchesOfACompactedSegmentThatIsCutOrHasStrayBytes) {
  options.segment_bytes = 10000;
  ASSERT_TRUE(compact());
  const std::string whole = *disk->read_whole(log_file(Offset(0)));
  ASSERT_TRUE(disk->replace(log_file(Offset(0)), as_bytes(whole + std::string(100, '\0'))));
  EXPECT_EQ(check_first_segment(), Spans{});
  ASSERT_TRUE(disk->replace(log_file(Offset(0)), as_bytes(whole.substr(0, whole.size() - 1))));
  EXPECT_EQ(check_first_segment().size(), 1u);
  EXPECT_FALSE(log->damage().contains(Offset(0)));
}

TEST_F(ManifestTest, AMergedSegmentDoesNotReturn) {
  const std::string old_copy = *disk->read_whole(log_file(Offset(10)));
  options.segment_bytes = 10000;
  ASSERT_TRUE(compact());
  const auto compacted = stored_batches(*disk, *log);
  ASSERT_TRUE(close() && disk->replace(log_file(Offset(10)), as_bytes(old_copy)));
  ASSERT_TRUE(open(Offset(60), true));
  EXPECT_EQ(stored_batches(*disk, *log), compacted);
  EXPECT_FALSE(log->damage().any());
}

TEST_F(ManifestTest, ALostSegmentMayBePutBack) {
  const std::string copy = *disk->read_whole(log_file(Offset(10)));
  remove_segment(*disk, Offset(10));
  ASSERT_TRUE(open() && close());
  ASSERT_TRUE(disk->replace(log_file(Offset(10)), as_bytes(copy)));
  ASSERT_TRUE(open(Offset(60), true));
  EXPECT_EQ(damaged_spans(*log), Spans());
}

TEST_F(ManifestTest, ALostEndKeepsItsOffsetsUnlessAnotherReplicaHasIt) {
  for (const int base : {40, 50}) remove_segment(*disk, Offset(base));
  ASSERT_TRUE(disk->sync_dir(kDirectory));
  Fixture only(disk->clone(1));
  only.how.only_copy = true;
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(only.open());
    EXPECT_EQ(damaged_spans(*only.log), (Spans{{40, 50}, {50, 60}}));
    only.disk->power_loss(sim::Loss::kEverything);
  }
  ASSERT_TRUE(only.open());
  EXPECT_EQ(only.append({})->first_offset, Offset(60));

  for (int start = 0; start < 2; ++start) {  // the first may end before it has reported the loss
    ASSERT_TRUE(open());
    EXPECT_EQ(std::pair(log->log_end(), log->damage().status()), std::pair(Offset(40), LogStatus::kShort));
    EXPECT_FALSE(log->damage().any());
    disk->power_loss(sim::Loss::kEverything);
  }
}

TEST_F(ManifestTest, AnEndThatIsLostTogetherWithItKeepsItsOffsets) {
  ASSERT_TRUE(close() && disk->remove(in_log(kManifestFile)));
  for (int base = 50; base >= 0; base -= 10) {
    remove_segment(*disk, Offset(base));
    Fixture only(disk->clone(1));
    only.how.only_copy = true;
    ASSERT_TRUE(only.open(Offset(60), base % 20 == 0));
    EXPECT_EQ(only.log->log_end(), Offset(60));
    for (int offset = 0; offset < 60; ++offset)
      EXPECT_EQ(only.log->damage().contains(Offset(offset)), offset >= base);
  }
}

TEST_F(ManifestTest, ABatchInsideATornBatchDoesNotBecomeARecord) {
  ASSERT_TRUE(append({}, {.leader_epoch = LeaderEpoch(2)}));
  how.witnessed = extent_of(*log);
  std::vector<uint8_t> torn = make_batch({.base_offset = 61, .value_bytes = 900, .leader_epoch = 2});
  torn.resize(100);
  for (const int offset : {5000, 5001, 5002})
    append_to(torn, make_batch({.base_offset = offset, .leader_epoch = 2}));
  ASSERT_TRUE((*disk->open(log_file(Offset(50)), io::OpenMode::kReadWrite))
                  ->write_at(log->segments().back().size, Bytes(torn)));
  for (const LogExtent& witnessed : {how.witnessed, LogExtent()}) {
    Fixture crashed(disk->clone(1));
    crashed.how.only_copy = true;
    crashed.how.witnessed = witnessed;
    ASSERT_TRUE(crashed.open());
    EXPECT_EQ(crashed.log->log_end(), Offset(61));
    EXPECT_FALSE(crashed.log->damage().any());
  }
}

TEST_F(ManifestTest, AZeroedBatchInsideASectorIsATornWrite) {
  ASSERT_TRUE(log->roll(now) && flush() && append({}, {.leader_epoch = LeaderEpoch(2)}));
  const std::vector<uint8_t> zeros(static_cast<size_t>(log->segments().back().size));
  ASSERT_TRUE(append({}, {.leader_epoch = LeaderEpoch(2)}));
  ASSERT_TRUE((*disk->open(log_file(Offset(60)), io::OpenMode::kReadWrite))->write_at(0, Bytes(zeros)));
  how.only_copy = true;
  ASSERT_TRUE(open());
  EXPECT_EQ(log->log_end(), Offset(60));
}

TEST_F(ManifestTest, ABatchBehindTheDamagedLastListedOneStays) {
  const int64_t listed_size = log->segments().back().size;
  ASSERT_TRUE(append({}, {.leader_epoch = LeaderEpoch(2)}));
  disk->flip_bit(log_file(Offset(50)), listed_size - 1);
  ASSERT_TRUE(open());
  EXPECT_EQ(log->log_end(), Offset(61));
  EXPECT_EQ(damaged_spans(*log), (Spans{{59, 60}}));
}

TEST_F(ManifestTest, ItIsWrittenOnAFullDisk) {
  disk->set_capacity(disk->used_bytes());
  ASSERT_TRUE(trim(Offset(15)));
  ASSERT_TRUE(open());
  EXPECT_EQ(log->log_start(), Offset(15));
}

TEST_F(ManifestTest, ADiskThatRefusesToOverwriteItStillGetsFreed) {
  disk->inject({.call = DiskCall::kWrite, .times = sim::kSticky, .error = io::IoError::Kind::kNoSpace});
  ASSERT_TRUE(trim(Offset(20)));
  disk->clear_faults();
  Fixture crashed(disk->after_power_loss(1));
  ASSERT_TRUE(crashed.open());
  EXPECT_EQ(crashed.log->segments().front().base, Offset(20));

  ASSERT_TRUE(close());
  remove_segment(*disk, Offset(30));
  ASSERT_TRUE(open());
  EXPECT_EQ(damaged_spans(*log), (Spans{{30, 40}}));
}

TEST_F(ManifestTest, ItGrowsWithTheLog) {
  for (int i = 0; i < 300; ++i)
    ASSERT_TRUE(append({}, {.leader_epoch = LeaderEpoch(2 + i)}) && log->roll(now) && flush());
  remove_segment(*disk, Offset(350));
  ASSERT_TRUE(open(Offset(360)));
  EXPECT_EQ(damaged_spans(*log), (Spans{{350, 351}}));
}

TEST_F(ManifestTest, ItTakesOverTheDamageThatFormat3HasStored) {
  remove_manifest_mark();
  disk->flip_bit(log_file(Offset(10)), 65);
  const std::string rows = "1 10 10 11\n";
  ASSERT_TRUE(disk->replace(in_log("damaged-ranges"),
                            as_bytes(fmt::format("{}crc32c {:08x}\n", rows, crc32c(as_bytes(rows))))));
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(open(Offset(60)));
    EXPECT_EQ(damaged_spans(*log), (Spans{{10, 11}}));
    EXPECT_FALSE(*disk->exists(in_log("damaged-ranges")));
  }
}

}  // namespace
}  // namespace moldau::test
