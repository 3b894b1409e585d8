#include "log/repair/log_repair.h"

#include "log/repair/segment_check.h"
#include "log/testdata/harmed_log.h"
#include "record/batch_builder.h"

namespace moldau {
namespace {

using test::HarmedLog;
using test::OffsetSpans;

TEST(LogRepairTest, AFlipInAnyFieldIsRefusedFoundExactlyAndRepaired) {
  for (const size_t batch : {0, 10, 13, 14, 15, 19, 35, 39})
    for (int bit = 0; bit < 70 * 8 && !HasFailure(); bit += bit < 17 * 8 ? 1 : 13) {
      SCOPED_TRACE(testing::Message() << "batch " << batch << " bit " << bit);
      HarmedLog h;
      ASSERT_TRUE(h.open(h.end));
      h.flip(batch, bit / 8, bit % 8);
      EXPECT_FALSE(h.read(batch));
      EXPECT_FALSE(h.log->damage().suspects().empty());
      h.scrub();
      ASSERT_EQ(h.ranges(), h.span(batch, batch));
      h.expect_served_or_known();
      ASSERT_TRUE(h.restore());
      h.expect_whole();
    }
}

TEST(LogRepairTest, AnUnreadableBlockIsRepairedInParts) {
  HarmedLog h;
  h.disk->make_unreadable(h.file(14), 0);
  EXPECT_FALSE(h.read(14));
  h.scrub();
  ASSERT_EQ(h.ranges(), h.span(10, 19));
  h.expect_served_or_known();
  ASSERT_TRUE(h.restore(10, 12));
  ASSERT_TRUE(h.restore());
  h.expect_whole();
}

TEST(LogRepairTest, AnUnreadableBlockSurvivesARestartAndCanBeSkipped) {
  HarmedLog h;
  h.disk->make_unreadable(h.file(14), 0);
  h.scrub();
  ASSERT_TRUE(h.flush());
  ASSERT_TRUE(h.open(h.end));
  ASSERT_EQ(h.ranges(), h.span(10, 19));
  ASSERT_TRUE(h.detached([&](Log& log) { return skip_damaged(log, Offset(0), h.end, h.now); }));
  h.scrub();
  EXPECT_FALSE(h.log->damage().any());
}

TEST(LogRepairTest, AnUnreadableIndexIsRebuilt) {
  for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
    HarmedLog h;
    h.disk->make_unreadable(h.file(14, suffix), 0);
    EXPECT_TRUE(h.read(14));
    h.scrub();
    ASSERT_TRUE(h.detached([&](Log& log) { return repair_locally(log, h.now); }));
    h.expect_whole();
  }
}

TEST(LogRepairTest, AnUnreadableBlockOfZerosIsDamage) {
  test::Fixture f;
  f.options.segment_bytes = 1 << 20;
  ASSERT_TRUE(f.open(Offset(0), true));
  BatchBuilder builder(BatchOptions{});
  builder.add(1, std::nullopt, as_bytes(std::string(20'000, '\0')));
  const std::string batch = builder.build();
  ASSERT_TRUE(f.append_bytes({batch.begin(), batch.end()}, {.leader_epoch = LeaderEpoch(1)}));
  f.disk->make_unreadable(std::string(test::kDirectory) + "/" + offset_file_name(Offset(0), kLogSuffix),
                          10'000);
  EXPECT_FALSE(test::read_now(*f.log, {Offset(0), 1, true, Offset(1)}));
}

TEST(LogRepairTest, ABadHeaderAtACleanStartHidesNoSegmentFromASearchByTime) {
  HarmedLog h;
  ASSERT_TRUE(h.close());
  h.flip(30, 16);  // the magic byte
  ASSERT_TRUE(h.open(h.end, true));
  for (int known = 0; known < 2; ++known, h.scrub()) {
    const auto found = h.find(5360);
    EXPECT_TRUE(!found || (*found && (*found)->offset == h.batches[35].base)) << known;
  }
  ASSERT_TRUE(h.restore());
  EXPECT_EQ(h.find(5360).value().value().offset, h.batches[35].base);
}

TEST(LogRepairTest, ReadersStopBeforeDamage) {
  HarmedLog h;
  h.flip(14);
  for (int known = 0; known < 2; ++known, h.scrub()) {
    EXPECT_EQ(h.read(10, 1 << 20)->range.length, h.places[14].second);
    EXPECT_FALSE(h.find(5150));
    EXPECT_EQ((*h.find(5120))->offset, h.batches[11].base);
    EXPECT_EQ((*h.find(5260))->offset, h.batches[25].base);
  }
}

TEST(LogRepairTest, RecoveryKeepsTheBatchesBehindDurableDamage) {
  for (const bool flushed : {true, false})
    for (const size_t batch : {30, 31, 34, 39})
      for (const int byte : {6, 10, 14, 16, 65}) {
        SCOPED_TRACE(testing::Message() << flushed << " batch " << batch << " byte " << byte);
        HarmedLog h(flushed);
        h.flip(batch, byte);
        h.how.only_copy = true;
        if (!flushed) h.how.witnessed = extent_of(*h.log);
        for (int start = 0; start < 2; ++start) {
          ASSERT_TRUE(h.open(flushed ? h.end : Offset(0)));
          ASSERT_EQ(h.ranges(), h.span(batch, batch));
          h.expect_served_or_known();
          ASSERT_TRUE(h.flush());
        }
        EXPECT_EQ(h.read(35, 1, true).has_value(), batch != 34) << "only a marker hides an outcome";
        ASSERT_TRUE(h.restore());
        h.expect_whole();
      }
}

TEST(LogRepairTest, VanishedAndShortenedFilesAreRefilled) {
  enum Loss { kLog, kAllFiles, kAtBatch, kInBatch };
  for (const bool running : {true, false})
    for (const size_t first : {0, 10, 30})
      for (const Loss loss : {kLog, kAllFiles, kAtBatch, kInBatch}) {
        SCOPED_TRACE(testing::Message() << running << " batch " << first << " loss " << loss);
        HarmedLog h;
        h.how.only_copy = true;
        if (!running) ASSERT_TRUE(h.close());
        for (const std::string_view suffix : kSegmentSuffixes)
          if (loss == kAllFiles || (loss == kLog && suffix == kLogSuffix))
            ASSERT_TRUE(h.disk->remove_all(h.file(first, suffix)));
        if (loss >= kAtBatch) h.shorten(first + 2, loss == kAtBatch ? 0 : 30);
        if (running)
          h.scrub();
        else
          ASSERT_TRUE(h.open(h.end, true));
        ASSERT_EQ(h.ranges(), h.span(loss >= kAtBatch ? first + 2 : first, first + 9));
        h.expect_served_or_known();
        ASSERT_TRUE(h.restore(first + 4, first + 5));
        ASSERT_EQ(h.ranges().size(), 2U);
        h.expect_served_or_known();
        ASSERT_TRUE(h.open(h.end));
        h.expect_served_or_known();
        for (size_t i = first; i < first + 10; ++i) ASSERT_TRUE(h.restore(i, i));
        h.expect_whole();
      }
}

TEST(LogRepairTest, AppendsDoNotFollowTheActiveSegmentThatWasMovedAway) {
  for (const bool replaced : {false, true}) {
    HarmedLog h;
    ASSERT_TRUE(h.disk->rename(h.file(30), h.file(30, ".log.1")));
    if (replaced) ASSERT_TRUE(h.disk->open(h.file(30), io::OpenMode::kCreate));
    h.now += 1000;
    ASSERT_TRUE(h.append({.timestamp = h.now}, {.leader_epoch = LeaderEpoch(3)}));
    EXPECT_FALSE(h.log->damage().suspects().empty());
    EXPECT_EQ(h.log->active_base(), h.end);
    h.scrub();
    EXPECT_TRUE(h.flush());
    EXPECT_EQ(h.ranges(), h.span(30, 39));
  }
}

TEST(LogRepairTest, ASegmentThatVanishesAboveTheCheckpointIsNoGap) {
  HarmedLog h;
  ASSERT_TRUE(h.disk->remove(h.file(10)));
  ASSERT_TRUE(h.open(Offset(0)));
  EXPECT_EQ(h.ranges(), h.span(10, 19));
}

TEST(LogRepairTest, AfterACrashALostFirstSegmentDiffersFromADeletedOne) {
  HarmedLog lost;
  for (const std::string_view suffix : kSegmentSuffixes)
    ASSERT_TRUE(lost.disk->remove_all(lost.file(0, suffix)));
  ASSERT_TRUE(lost.open(lost.end));
  EXPECT_EQ(lost.ranges(), lost.span(0, 9));

  HarmedLog deleted;
  ASSERT_TRUE(deleted.log->advance_log_start(deleted.batches[10].base, deleted.end, "a test"));
  ASSERT_EQ(deleted.retain_once(deleted.end), true);
  ASSERT_TRUE(deleted.open(deleted.end));
  EXPECT_TRUE(deleted.ranges().empty());
}

TEST(LogRepairTest, RecoveryKeepsARaisedEpochOutOfTheHistory) {
  for (const size_t batch : {5, 9}) {
    HarmedLog h;
    h.flip(batch, 13);
    ASSERT_TRUE(h.open());
    EXPECT_EQ(h.log->leader_epochs().latest()->epoch, LeaderEpoch(3));
    h.scrub();
    EXPECT_EQ(h.ranges(), h.span(batch, batch));
  }
}

TEST(LogRepairTest, RecoveryKeepsTwoRaisedEpochsAtASegmentsEndOutOfTheHistory) {
  HarmedLog h;
  h.flip(8, 13, 0);
  h.flip(9, 13, 1);
  ASSERT_TRUE(h.open());
  EXPECT_TRUE(
      std::ranges::equal(h.log->leader_epochs().entries(), test::recompute(h.batches).epochs.entries()));
  h.scrub();
  EXPECT_EQ(h.ranges(), h.span(8, 9));
}

TEST(LogRepairTest, ARaisedEpochDoesNotMakeLaterSegmentsLookStale) {
  HarmedLog h;
  h.flip(9, 13, 0);
  h.how.journaled_end = h.batches[25].base;
  for (const size_t batch : {10, 20, 30}) (void)h.disk->remove(h.file(batch, kSnapshotSuffix));
  ASSERT_TRUE(h.open());
  EXPECT_EQ(h.log->log_end(), h.end);
}

TEST(LogRepairTest, ARaisedOffsetOfTheLastBatchDoesNotRaiseTheLogEnd) {
  HarmedLog h(false);
  h.flip(39, 5, 0);
  h.how.witnessed = extent_of(*h.log);
  ASSERT_TRUE(h.open());
  EXPECT_LE(h.log->log_end(), h.end);
}

TEST(LogRepairTest, ARaisedOffsetBehindDamageDoesNotRaiseTheLogEnd) {
  for (const bool flushed : {true, false})
    for (int bit = 0; bit < 16; ++bit) {
      HarmedLog h(flushed);
      h.flip(38);
      h.flip(39, 6 + (bit / 8), bit % 8);
      h.how.only_copy = true;
      if (!flushed) h.how.witnessed = extent_of(*h.log);
      ASSERT_TRUE(h.open());
      EXPECT_EQ(h.ranges(), h.span(38, 39)) << flushed << " bit " << bit;
      EXPECT_EQ(h.log->log_end(), h.end);
    }
}

TEST(LogRepairTest, AReadReturnsTheBytesThatItHasVerified) {
  HarmedLog h;
  ASSERT_TRUE(h.open(h.end));
  const auto found = test::read_now(*h.log, {.offset = h.batches[12].base,
                                             .max_bytes = 1,
                                             .min_one_message = true,
                                             .upper_bound = h.end,
                                             .max_copied = 1000});
  h.flip(12, 2);
  ASSERT_TRUE(found);
  EXPECT_FALSE(found->range.file);
  EXPECT_TRUE(std::ranges::equal(Bytes(found->copy), h.batches[12].bytes));
}

TEST(LogRepairTest, RetentionLearnsNoTimestampFromADamagedSegment) {
  HarmedLog h;
  h.options.retention_ms = 1'000'000;
  ASSERT_TRUE(h.open(h.end));
  h.flip(9, 16, 4);  // the magic byte
  ASSERT_TRUE(h.retain(h.end));
  h.scrub();
  ASSERT_TRUE(h.restore());
  EXPECT_EQ(h.find(0).value().value().offset, Offset(0));
}

TEST(LogRepairTest, AGapAtTheLogStartIsNoReasonToRebuildTheEpochs) {
  test::Fixture f;
  ASSERT_TRUE(f.open(Offset(0), true));
  int64_t size = 0;
  for (const int32_t epoch : {0, 1, 2, 4}) {
    const auto batch = test::make_batch({.base_offset = 3 + epoch, .leader_epoch = epoch});
    size = std::ssize(batch);
    ASSERT_TRUE(f.follow(batch));
  }
  ASSERT_TRUE(f.log->roll(f.now) && f.flush());
  f.disk->flip_bit(std::string(test::kDirectory) + "/" + offset_file_name(Offset(0), kLogSuffix), size + 15,
                   1);
  ASSERT_TRUE(f.open(f.log->log_end()));
  EXPECT_EQ(f.log->leader_epochs().epoch_for_offset(Offset(5)), LeaderEpoch(2));
}

TEST(LogRepairTest, DamageDoesNotMakeASegmentOlder) {
  HarmedLog h;
  h.options.retention_ms = 305;  // of the first segment, only batch 9 is younger
  h.flip(9);
  ASSERT_TRUE(h.disk->set_modified(h.file(9), h.now));
  ASSERT_TRUE(h.open());
  ASSERT_TRUE(h.retain(h.end));
  EXPECT_EQ(h.log->log_start(), Offset(0));
}

TEST(LogRepairTest, ARepairRenewsTheTimestampsOfItsSegment) {
  HarmedLog h;
  h.flip(12);
  h.scrub();
  h.log->parts().segments[1].max_timestamp = -1;
  ASSERT_TRUE(h.restore());
  EXPECT_EQ(h.find(h.now - 290).value().value().offset, h.batches[10].base);
}

TEST(LogRepairTest, BatchesDoNotOverruleTheEpochsOfTheManifest) {
  HarmedLog h;
  for (const size_t batch : {32, 33})
    for (const int bit : {5, 6}) h.flip(batch, 15, bit);
  ASSERT_TRUE(h.open());
  EXPECT_EQ(extent_of(*h.log).last_epoch, LeaderEpoch(3));
}

TEST(LogRepairTest, ASkipWithoutSpaceLeavesNoFiles) {
  HarmedLog h;
  h.flip(1);
  h.scrub();
  ASSERT_TRUE(h.flush());
  const std::string before = h.disk->tree();
  h.disk->set_capacity(h.disk->used_bytes() + 200);
  const Status skipped = h.detached([&](Log& log) { return skip_damaged(log, Offset(0), h.end, h.now); });
  ASSERT_FALSE(skipped);
  EXPECT_TRUE(skipped.error().message.contains("free bytes"));
  EXPECT_EQ(h.disk->tree(), before);
}

TEST(LogRepairTest, ASkipLeavesASegmentThatWasPutBack) {
  HarmedLog h;
  ASSERT_TRUE(h.close());
  ASSERT_TRUE(h.disk->rename(h.file(10), "/away"));
  ASSERT_TRUE(h.open(h.end, true));
  ASSERT_TRUE(h.disk->rename("/away", h.file(10)));
  const std::string intact = h.disk->read_whole(h.file(10)).value();
  EXPECT_FALSE(h.detached([&](Log& log) { return skip_damaged(log, Offset(0), h.end, h.now); }));
  EXPECT_EQ(h.disk->read_whole(h.file(10)).value(), intact);
}

TEST(TrimmedLogTest, NewRecordsDoNotPinADeletedSegment) {
  test::Fixture f;
  f.options.segment_bytes = 1 << 30;
  ASSERT_TRUE(f.open(Offset(0), true));
  while (f.log->segments().back().size < 1 << 20) ASSERT_TRUE(f.append({.records = 100, .timestamp = f.now}));
  const Offset end = f.log->log_end();
  ASSERT_TRUE(f.log->advance_log_start(end, end, "a test"));
  ASSERT_TRUE(f.append({.timestamp = f.now}));
  EXPECT_EQ(f.log->active_base(), end);
}

TEST(LogRepairTest, RecoveryDoesNotKeepAFirstBatchWithARaisedOffset) {
  HarmedLog h(false);
  h.flip(30, 6);
  ASSERT_TRUE(h.open(h.batches[30].base));
  EXPECT_EQ(h.log->log_end(), h.batches[30].base);
}

TEST(LogRepairTest, DamageInAFlushedSegmentAboveTheCheckpointTruncatesNothing) {
  HarmedLog h;
  h.flip(12);
  ASSERT_TRUE(h.open(Offset(0)));
  EXPECT_EQ(h.ranges(), h.span(12, 12));
  EXPECT_EQ(h.log->log_end(), h.end);
}

TEST(LogRepairTest, ARaisedOffsetDoesNotHideThatTheNextSegmentHasVanished) {
  HarmedLog h;
  h.flip(9, 2);
  ASSERT_TRUE(h.disk->remove(h.file(10)));
  ASSERT_TRUE(h.open(h.end));
  EXPECT_TRUE(h.log->damage().contains(h.batches[15].base));
}

TEST(LogRepairTest, FilesThatCompactionLeftDoNotHideAVanishedSegment) {
  HarmedLog h;
  h.remove_manifest_mark();
  for (const std::string_view suffix : kSegmentSuffixes)
    ASSERT_TRUE(h.disk->open(h.file(0, suffix) + std::string(kDeletedSuffix), io::OpenMode::kCreate));
  ASSERT_TRUE(h.disk->remove(h.file(0)));
  ASSERT_TRUE(h.open(h.end));
  EXPECT_EQ(h.ranges(), h.span(0, 9));
}

TEST(LogRepairTest, ADamagedIndexExposesNothingAndIsRebuilt) {
  for (const bool running : {true, false})
    for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix})
      for (const int byte : {-1, 1, 7, 17}) {
        SCOPED_TRACE(testing::Message() << running << suffix << byte);
        HarmedLog h;
        const auto content = h.disk->read_whole(h.file(10, suffix));
        if (!running) ASSERT_TRUE(h.close());
        if (byte < 0)
          ASSERT_TRUE(h.disk->remove(h.file(10, suffix)));
        else
          h.disk->flip_bit(h.file(10, suffix), byte);
        if (!running) ASSERT_TRUE(h.open(h.end, true));
        if (running && suffix == kTxnIndexSuffix)
          EXPECT_FALSE(h.read(10, 1, true));
        else
          h.expect_outcomes();
        h.scrub();
        ASSERT_TRUE(h.detached([&](Log& l) { return repair_locally(l, h.now); }));
        EXPECT_EQ(h.disk->read_whole(h.file(10, suffix)).value_or(""), *content);
        h.expect_whole();
      }
}

TEST(LogRepairTest, ASkippedMarkerKeepsItsOutcome) {
  for (const bool recovered : {false, true})
    for (const size_t batch : {6, 12, 13, 20, 27, 33, 34})
      for (const int byte : {18, 30, 50, 69}) {
        SCOPED_TRACE(testing::Message() << recovered << " batch " << batch << " byte " << byte);
        HarmedLog h;
        h.flip(batch, byte);
        if (recovered) {
          ASSERT_TRUE(h.disk->remove_all(h.file(batch, kTxnIndexSuffix)));
          ASSERT_TRUE(h.open(Offset(0)));
        }
        h.scrub();
        ASSERT_TRUE(h.detached([&](Log& l) { return skip_damaged(l, Offset(0), h.end, h.now); }));
        h.expect_outcomes();
        EXPECT_TRUE(h.disk->tree().contains(kRemovedBatchesSuffix));
        ASSERT_TRUE(h.open(Offset(0)));  // as a follower computes it
        h.scrub();
        EXPECT_FALSE(h.log->damage().any());
        h.expect_outcomes();
      }
}

TEST(LogRepairTest, TwoSkippedMarkersOfASegmentKeepTheirOutcomes) {
  HarmedLog h(true, 30);
  h.flip(6);
  h.flip(13);
  h.scrub();
  ASSERT_TRUE(h.detached([&](Log& l) { return skip_damaged(l, Offset(0), h.end, h.now); }));
  h.expect_outcomes();
}

TEST(LogRepairTest, ATransactionIndexThatIsLostWithTheManifestIsRebuilt) {
  HarmedLog h;
  ASSERT_TRUE(h.close());
  ASSERT_TRUE(h.disk->remove(h.file(13, kTxnIndexSuffix)));
  ASSERT_TRUE(h.disk->remove(std::string(test::kDirectory) + "/manifest"));
  ASSERT_TRUE(h.open(h.end, true));
  h.expect_outcomes();
}

TEST(LogRepairTest, AStartRecallsBatchesWhateverItsClockSays) {
  HarmedLog h;
  ASSERT_TRUE(h.close());
  h.now += 3'600'000;
  ASSERT_TRUE(h.open(h.end, true));
  EXPECT_EQ(h.log->producers().find(ProducerId(4))->batch_count, 5);
}

TEST(LogRepairTest, AStartRecallsTheBatchesBehindDamage) {
  for (const bool known : {true, false}) {
    HarmedLog h(true, 39);
    h.flip(18, 6);
    if (known) h.scrub();
    ASSERT_TRUE(h.close() && h.open(h.end, true));
    EXPECT_EQ(h.log->producers().find(ProducerId(4))->batch_count, 5);
  }
}

TEST(LogRepairTest, RaisedOffsetsAtTheLogStartPutNoEpochBeyondItsEnd) {
  HarmedLog h(false);
  h.flip(0, 6);
  h.flip(1, 5);
  h.how.journaled_end = h.end;
  ASSERT_TRUE(h.open(Offset(0)));
  EXPECT_EQ(h.log->leader_epochs().epoch_for_offset(h.batches[2].base), LeaderEpoch(1));
}

TEST(LogRepairTest, ABadCopyIsRefused) {
  for (const size_t byte : {7, 14, 65}) {
    HarmedLog h;
    h.flip(14);
    h.scrub();
    ++h.batches[14].bytes[byte];
    EXPECT_FALSE(h.restore());
    EXPECT_EQ(h.ranges(), h.span(14, 14));
  }
}

TEST(LogRepairTest, ATruncationRemovesLaterDamageAndOutdatesACheck) {
  HarmedLog h;
  h.flip(14, 9);
  const auto work = SegmentCheck::prepare(*h.log, h.batches[14].base);
  work->run(1 << 20);
  ASSERT_TRUE(h.detached([&](Log& l) { return l.truncate_to(h.batches[14].base, h.now); }));
  ASSERT_TRUE(work->advance(*h.log, h.now));
  EXPECT_TRUE(work->outdated());
  EXPECT_EQ(h.log->log_end(), h.batches[14].base);
  EXPECT_FALSE(h.log->damage().any());
  h.check();
}

TEST(LogRepairTest, ATruncationKeepsTheDamagedOffsetsBelowIt) {
  for (const size_t first : {10, 14})
    for (const size_t last : {15, 16})
      for (const bool crashes : {false, true}) {
        SCOPED_TRACE(testing::Message() << first << " to " << last << ", crashes: " << crashes);
        HarmedLog h;
        for (size_t batch = first; batch <= last; ++batch) h.flip(batch);
        h.scrub();
        const Offset to = h.batches[16].base;
        ASSERT_TRUE(h.detached([&](Log& l) { return l.truncate_to(to, h.now); }));
        if (crashes) ASSERT_TRUE(h.open(h.log->recovery_point()));
        EXPECT_EQ(h.log->log_end(), to);
        EXPECT_EQ(h.ranges(), h.span(first, 15));
        ASSERT_TRUE(h.restore(first, 15));
        h.batches.resize(16);
        EXPECT_EQ(test::stored_batches(*h.disk, *h.log), h.batches);
        EXPECT_FALSE(h.log->damage().any());
      }
}

TEST(LogRepairTest, ACompactedCopyLeavesAGapAndMakesTheLogDirty) {
  HarmedLog h;
  h.how.cleaned_to = h.batches[30].base;
  h.remove_manifest_mark();
  ASSERT_TRUE(h.open(h.end));
  const io::FileRange sending = h.read(15)->range;
  h.flip(14);
  h.scrub();
  ASSERT_TRUE(h.detached([&](Log& l) { return replace_damaged(l, Offset(0), h.end, {}, h.now); }));
  EXPECT_EQ(test::bytes_of(sending), h.batches[15].bytes) << "L5";
  ASSERT_TRUE(h.open(h.end));
  h.scrub();
  EXPECT_FALSE(h.log->damage().any());
  EXPECT_EQ(h.log->cleaned_to(), h.batches[14].base);
  EXPECT_EQ(test::bytes_of(h.read(14)->range), h.batches[15].bytes);
}

TEST(LogRepairTest, AnAbortThatTheCopyHasCompactedAwayIsNoLongerListed) {
  HarmedLog h;
  h.how.cleaned_to = h.batches[30].base;
  h.remove_manifest_mark();
  ASSERT_TRUE(h.open(h.end));
  for (size_t i = 10; i <= 13; ++i) h.flip(i);
  h.scrub();
  ASSERT_TRUE(h.detached([&](Log& l) { return replace_damaged(l, Offset(0), h.end, {}, h.now); }));
  const auto found = h.read(10, 1, true);
  ASSERT_TRUE(found);
  EXPECT_TRUE(found->aborted.empty());
}

TEST(LogRepairTest, AnAbortThatIsSkippedWithAllItsRecordsIsNoLongerListed) {
  HarmedLog h;
  for (size_t i = 10; i <= 13; ++i) h.flip(i);
  h.scrub();
  ASSERT_TRUE(h.detached([&](Log& l) { return skip_damaged(l, Offset(0), h.end, h.now); }));
  const auto found = h.read(10, 1, true);
  ASSERT_TRUE(found);
  EXPECT_TRUE(found->aborted.empty());
}

TEST(LogRepairTest, AGapFromACompactedCopyPutsNoTransactionInDoubt) {
  HarmedLog h;
  h.how.cleaned_to = h.batches[30].base;
  h.remove_manifest_mark();
  ASSERT_TRUE(h.open(h.end));
  for (const size_t batch : {20, 21, 25}) h.flip(batch);
  h.scrub();
  ASSERT_TRUE(h.detached([&](Log& l) { return replace_damaged(l, h.batches[25].base, h.end, {}, h.now); }));
  EXPECT_TRUE(h.read(28, 1, true));
  ASSERT_TRUE(h.detached([&](Log& l) { return skip_damaged(l, Offset(0), h.end, h.now); }));
  h.expect_outcomes();
}

// Damage whose repair writes in place, appends, and copies the segment.
void harm_for_sweep(HarmedLog& h) {
  h.flip(34);
  h.shorten(12, 0);
  ASSERT_TRUE((*h.disk->open(h.file(12), io::OpenMode::kReadWrite))->sync());
  ASSERT_TRUE(h.open(h.end));
}

TEST(LogRepairTest, ACrashAtAnyCallLosesNoBatchAndHidesNoDamage) {
  HarmedLog h;
  harm_for_sweep(h);
  std::vector<std::unique_ptr<sim::SimFileSystem>> crashes;
  h.disk->observe([&](sim::DiskCall, const std::string&) {
    for (int i = 0; i < 3; ++i) crashes.push_back(h.disk->after_power_loss(crashes.size()));
    crashes.push_back(h.disk->clone(1));
  });
  ASSERT_TRUE(h.restore(15, 16));
  ASSERT_TRUE(h.restore());
  ASSERT_GT(crashes.size(), 200U);
  for (size_t n = 0; n < crashes.size() && !HasFailure(); ++n) {
    SCOPED_TRACE(n);
    h.close_cache();
    h.lines.lines.clear();
    h.disk = std::move(crashes[n]);
    ASSERT_TRUE(h.open(h.end));
    h.expect_served_or_known();
    ASSERT_TRUE(h.restore(12, 19));
    ASSERT_TRUE(h.restore(34, 34));
    h.expect_whole();
  }
}

TEST(LogRepairTest, AShortageAtAnyWriteOrOpenLeavesTheLogUsable) {
  for (const sim::DiskCall call : {sim::DiskCall::kWrite, sim::DiskCall::kOpen})
    for (int64_t n = 0; !HasFailure(); ++n) {
      SCOPED_TRACE(n);
      HarmedLog h;
      harm_for_sweep(h);
      h.disk->inject({.call = call,
                      .skip = n,
                      .times = sim::kSticky,
                      .error = call == sim::DiskCall::kWrite ? io::IoError::Kind::kNoSpace
                                                             : io::IoError::Kind::kTooMany});
      const bool repaired = h.restore(15, 16) && h.restore();
      h.disk->clear_faults();
      h.expect_served_or_known();
      ASSERT_TRUE(h.restore());
      h.expect_whole();
      if (repaired) break;
    }
}

}  // namespace
}  // namespace moldau
