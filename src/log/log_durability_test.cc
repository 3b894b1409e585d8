// Writes that the disk has lost while the page cache still shows them, interrupted truncations, and the age of segments.
#include <gtest/gtest.h>

#include "log/testdata/log_fixture.h"

namespace moldau {
namespace {

constexpr char kFirstSegment[] = "/data/t-0/00000000000000000000.log";

struct LogDurability : ::testing::Test, test::Fixture {
  LogDurability() {
    disk->set_clock([this] { return now; });
    options.segment_bytes = 1 << 20;
    EXPECT_TRUE(open(Offset(0), true));
  }
  void append_some(int batches, WallMs timestamp = 1000) {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(append({.value_bytes = 300, .timestamp = timestamp}));
  }
  void evict_all() {
    std::vector<FileSlot> others(cache->limit());
    for (FileSlot& slot : others) slot.put(*disk->open("/data/other", io::OpenMode::kCreate), cache.get());
  }
  void lose_power_and_open() {
    close_cache();
    disk->power_loss(sim::Loss::kEverything);
    ASSERT_TRUE(open(Offset(0)));
  }
};

TEST_F(LogDurability, RecordsAcknowledgedAfterAFailedSyncAndAKillSurviveAPowerLoss) {
  append_some(3);
  ASSERT_TRUE(flush());
  append_some(10);
  disk->fail_write_back(kFirstSegment);
  ASSERT_FALSE(flush());
  close_cache();
  disk->process_kill();
  ASSERT_TRUE(open(Offset(3)));
  append_some(2);
  ASSERT_TRUE(flush());
  lose_power_and_open();
  EXPECT_EQ(log->log_end(), Offset(15));
}

TEST_F(LogDurability, AWriteBackErrorOfAnEvictedSegmentLosesNothing) {
  for (const bool rolls : {false, true}) {
    append_some(10);
    disk->fail_write_back(kFirstSegment);
    evict_all();
    if (rolls) {
      ASSERT_TRUE(log->roll(now));
    }
    append_some(2);
    ASSERT_TRUE(flush());
    const Offset end = log->log_end();
    lose_power_and_open();
    EXPECT_EQ(log->log_end(), end);
    ASSERT_TRUE(flush());
  }
}

TEST_F(LogDurability, AFlushFailsIfThePageCacheHasLostTheEvictedWritesToo) {
  append_some(10);
  evict_all();
  disk->fail_write_back(kFirstSegment);
  disk->drop_cache(kFirstSegment);
  EXPECT_FALSE(flush());
  EXPECT_TRUE(log->fenced());
  EXPECT_EQ(log->recovery_point(), Offset(0));
}

TEST_F(LogDurability, ClosingReportsAWriteBackError) {
  append_some(10);
  disk->fail_write_back(kFirstSegment);
  EXPECT_FALSE(close());
}

TEST_F(LogDurability, ASegmentThatStaysOpenIsWrittenOnce) {
  int writes = 0;
  disk->observe([&writes](sim::DiskCall call, const std::string& path) {
    writes += call == sim::DiskCall::kWrite && path.ends_with(".log");
  });
  append_some(4);
  ASSERT_TRUE(flush());
  evict_all();
  append_some(4);
  ASSERT_TRUE(log->roll(now));
  append_some(4);
  ASSERT_TRUE(close());
  EXPECT_EQ(writes, 12);
}

TEST_F(LogDurability, ASegmentWithoutTimestampsIsAsOldAsItsFile) {
  options.retention_ms = 10'000;
  append_some(2, -1);
  ASSERT_TRUE(log->roll(now));
  now += 6000;
  append_some(2, -1);
  for (int start = 0; start < 2;
       ++start) {  // writing the records again after a crash doesn't make them younger
    now += 1000;
    ASSERT_TRUE(open());
    ASSERT_TRUE(flush());
  }
  now += 2000;
  EXPECT_EQ(retain(log->log_end()).value_or(true), false);
  now += 1;
  ASSERT_TRUE(retain(log->log_end()));
  EXPECT_EQ(log->log_start(), Offset(2));
  now += 6000;
  ASSERT_TRUE(retain(log->log_end()));
  EXPECT_EQ(log->log_start(), Offset(4));
}

TEST_F(LogDurability, TheLongestRetentionKeepsEverything) {
  options.retention_ms = options.retention_bytes = INT64_MAX;
  log->update_options(options);
  append_some(1, 0);
  ASSERT_TRUE(log->roll(now));
  now = INT64_MAX - 1;
  EXPECT_EQ(retain(log->log_end()).value_or(true), false);
}

struct FullDiskRetention : LogDurability {
  // The only batch of producer 7 is in the segment that expires.
  void fill_disk(int batches) {
    ASSERT_TRUE(append({.producer_id = 7, .producer_epoch = 0, .sequence = 0}));
    append_some(batches);
    ASSERT_TRUE(flush());
    ASSERT_TRUE(log->roll(now));
    ASSERT_TRUE(log->advance_log_start(log->log_end(), log->log_end(), "a test"));
    disk->set_capacity(disk->used_bytes());
    ASSERT_FALSE(flush());
  }
  void delete_segment() {
    auto scan = log->prepare_retention(now, log->log_end(), Log::Unflushed::kDelete);
    scan->run();
    const auto removal = log->complete_retention(std::move(scan), now);
    ASSERT_TRUE(removal && *removal);
    (*removal)->rename();
    ASSERT_TRUE(log->complete_removal(**removal));
  }
};

TEST_F(FullDiskRetention, NoCrashForgetsAProducerIfTheSnapshotFitsInPlaceOfTheIndexes) {
  fill_disk(20);
  std::vector<std::unique_ptr<sim::SimFileSystem>> crashes;
  disk->observe(
      [&](sim::DiskCall, const std::string&) { crashes.push_back(disk->after_power_loss(crashes.size())); });
  delete_segment();
  ASSERT_FALSE(*disk->exists(kFirstSegment));
  ASSERT_GT(crashes.size(), 10u);
  for (auto& crash : crashes) {
    test::Fixture again(std::move(crash));
    ASSERT_TRUE(again.open(log->log_end()));
    EXPECT_TRUE(again.log->producers().find(ProducerId(7)));
  }
}

TEST_F(FullDiskRetention, OtherwiseTheSegmentStaysUntilTheSnapshotFits) {
  fill_disk(0);
  delete_segment();
  EXPECT_TRUE(*disk->exists(kFirstSegment));
  EXPECT_TRUE(log->retention_postponed());
  disk->set_capacity(disk->used_bytes() + sim::kPageBytes);
  delete_segment();
  EXPECT_FALSE(*disk->exists(kFirstSegment));
  lose_power_and_open();
  EXPECT_TRUE(log->producers().find(ProducerId(7)));
}

TEST(InterruptedTruncation, IsCompletedByTheSameCall) {
  for (const bool fully : {false, true})
    for (int64_t n = 0;; ++n) {
      SCOPED_TRACE("call " + std::to_string(n));
      test::Fixture f;
      ASSERT_TRUE(f.open(Offset(0), true));
      for (int i = 0; i < 40; ++i)
        ASSERT_TRUE(f.append({.records = 2, .producer_id = 1, .producer_epoch = 0, .sequence = 2 * i}));
      ASSERT_TRUE(f.flush());
      int64_t left = n;
      f.disk->observe([&](sim::DiskCall call, const std::string&) {
        if ((call == sim::DiskCall::kOpen || call == sim::DiskCall::kSyncDir) && left-- == 0)
          f.disk->set_out_of_descriptors("");
      });
      const auto truncate = [&](Log& log) {
        return fully ? log.truncate_fully_and_start_at(Offset(30), f.now)
                     : log.truncate_to(Offset(31), f.now);
      };
      const Status first = f.detached(truncate);
      const bool struck = std::exchange(left, -1) < 0;
      f.disk->clear_faults();
      ASSERT_FALSE(f.log->fenced());
      if (!first) {
        ASSERT_TRUE(f.log->truncation_unfinished());
        EXPECT_FALSE(f.append({}));
        ASSERT_TRUE(f.detached(truncate));
      }
      EXPECT_EQ(f.log->log_end(), Offset(30));
      f.check();
      if (!struck) break;
    }
}

}  // namespace
}  // namespace moldau
