#include <gtest/gtest.h>

#include "log/repair/log_repair.h"
#include "log/state/checkpoint_files.h"
#include "log/state/producer_snapshot.h"
#include "log/testdata/log_fixture.h"
#include "log/tier/closed_segments.h"

namespace moldau::test {
namespace {

constexpr Offset kTieredLogEnd{120};
constexpr Offset kRestartOffset{500};

// Each batch has two records and its own leader epoch.
class TieredLogTest : public testing::Test, public Fixture {
 protected:
  void SetUp() override {
    options.tiering = Tiering::kUploading;
    ASSERT_TRUE(open());
    for (int i = 0; i < 60; ++i)
      ASSERT_TRUE(append({.records = 2, .producer_id = 7, .producer_epoch = 0, .sequence = 2 * i},
                         {.leader_epoch = LeaderEpoch(1 + i)}));
    ASSERT_TRUE(flush());
    third = log->segments()[2].base;
  }
  static std::string file(std::string_view name) { return std::string(kDirectory) + "/" + std::string(name); }
  void drop_two_segments() {
    options.local_retention_bytes = 1;
    log->update_options(options);
    ASSERT_TRUE(*retain_once(kTieredLogEnd, {.end = third + 1}));
    ASSERT_EQ(log->local_start(), third);
  }
  RestartState remote_state() const {
    RestartState state{kRestartOffset, Offset(10), log->leader_epochs(),
                       format_producer_snapshot(log->producers())};
    state.epochs.assign(LeaderEpoch(70), Offset(300));
    return state;
  }
  static void expect_restarted(const Log& restarted) {
    EXPECT_EQ(restarted.log_start(), Offset(10));
    EXPECT_EQ(restarted.local_start(), kRestartOffset);
    EXPECT_EQ(restarted.log_end(), kRestartOffset);
    EXPECT_EQ(restarted.leader_epochs().epoch_for_offset(Offset(10)), LeaderEpoch(6));
    EXPECT_EQ(restarted.leader_epochs().epoch_for_offset(Offset(499)), LeaderEpoch(70));
    EXPECT_EQ(restarted.producers().entries().size(), 1U);
    EXPECT_FALSE(restarted.damage().any());
  }

  Offset third;  // the base offset of the third segment
};

TEST_F(TieredLogTest, LocalRetentionKeepsTheLogStartOffsetAndTheEpochs) {
  ASSERT_TRUE(log->advance_log_start(Offset(1), kTieredLogEnd, "a test"));
  drop_two_segments();
  EXPECT_EQ(log->log_start(), Offset(1));
  EXPECT_EQ(log->leader_epochs().epoch_for_offset(Offset(1)), LeaderEpoch(1));
  EXPECT_EQ(log->read({Offset(0)}).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log->read({third - 1}).error().code, ErrorCode::kOffsetMovedToTieredStorage);
  EXPECT_TRUE(log->read({third}));
}

TEST_F(TieredLogTest, OnlyTheLogStartRemovesAFollowersSegmentThatIsNotUploaded) {
  options.retention_bytes = options.retention_ms = 1;
  log->update_options(options);
  EXPECT_FALSE(log->retention_due(now, kTieredLogEnd));
  EXPECT_FALSE(*retain_once(kTieredLogEnd, {.evict_below = kTieredLogEnd}));
  ASSERT_TRUE(log->advance_log_start(third, kTieredLogEnd, "a test"));
  EXPECT_TRUE(*retain_once(kTieredLogEnd));
  EXPECT_EQ(log->segments().front().base, third);
}

TEST_F(TieredLogTest, EvictionIgnoresTheLimits) {
  EXPECT_FALSE(log->retention_due(now, kTieredLogEnd, {.end = third}));
  EXPECT_TRUE(log->retention_due(now, kTieredLogEnd, {third, kTieredLogEnd}));
  EXPECT_TRUE(*retain_once(kTieredLogEnd, {third, kTieredLogEnd}));
  EXPECT_EQ(log->local_start(), third);
  EXPECT_EQ(log->log_start(), Offset(0));
}

TEST_F(TieredLogTest, WithoutUploadsTheTotalLimitsDeleteRecords) {
  drop_two_segments();
  options.tiering = Tiering::kReadOnly;
  log->update_options(options);
  EXPECT_FALSE(*retain_once(kTieredLogEnd, {.end = third}));
  options.retention_bytes = 1;
  log->update_options(options);
  EXPECT_TRUE(*retain_once(kTieredLogEnd, {.end = third}));
  EXPECT_EQ(log->log_start(), log->active_base());
}

TEST_F(TieredLogTest, TurningTieringOffGivesUpTheRemotePart) {
  drop_two_segments();
  options.tiering = Tiering::kNone;
  log->update_options(options);
  EXPECT_EQ(log->log_start(), third);
}

TEST_F(TieredLogTest, TheEpochsReplaceALostCheckpoint) {
  ASSERT_TRUE(log->advance_log_start(Offset(5), kTieredLogEnd, "a test"));
  drop_two_segments();
  ASSERT_TRUE(close());
  ASSERT_TRUE(open());
  EXPECT_EQ(log->log_start(), Offset(5));
  EXPECT_EQ(log->local_start(), third);
  EXPECT_EQ(log->leader_epochs().epoch_for_offset(Offset(5)), LeaderEpoch(3));
}

TEST_F(TieredLogTest, LostEpochsDoNotRaiseTheLogStartOffset) {
  drop_two_segments();
  const LeaderEpochs all = log->leader_epochs();
  ASSERT_TRUE(close());
  ASSERT_TRUE(disk->remove(file(kLeaderEpochFile)));
  remove_manifest_mark();
  ASSERT_TRUE(open() && close() && open());
  EXPECT_EQ(log->log_start(), Offset(0));
  LeaderEpochs remote = all;
  remote.truncate_from_end(third);
  log->prepend_epochs(remote);
  EXPECT_TRUE(std::ranges::equal(log->leader_epochs().entries(), all.entries()));
}

TEST_F(TieredLogTest, AnOldEpochFileSaysNothingAboutTheRemotePart) {
  drop_two_segments();
  const LeaderEpochs all = log->leader_epochs();
  ASSERT_TRUE(close() && disk->remove(file(kManifestFile)));
  ASSERT_TRUE(disk->replace(file(kLeaderEpochFile), as_bytes(format_leader_epochs(all.entries().first(2)))));
  for (const bool clean : {true, false}) {
    Fixture copy(disk->clone(1));
    copy.options = options;
    copy.how.clean_shutdown = clean;
    copy.how.recovery_point = kTieredLogEnd;
    ASSERT_TRUE(copy.open());
    EXPECT_EQ(copy.log->log_start(), Offset(0));
    EXPECT_EQ(copy.log->leader_epochs().epoch_for_offset(third - 1), std::nullopt);
    EXPECT_EQ(copy.log->leader_epochs().epoch_for_offset(third), all.epoch_for_offset(third));
  }
}

TEST_F(TieredLogTest, AMissingFirstSegmentIsDamageUnlessKafkaHasRun) {
  ASSERT_TRUE(log->roll(now) && close());
  for (const std::string_view suffix : kSegmentSuffixes)
    ASSERT_TRUE(disk->remove_all(file(offset_file_name(Offset(0), suffix))));
  Fixture after_kafka(disk->clone(1));
  after_kafka.options = options;
  after_kafka.remove_manifest_mark();
  ASSERT_TRUE(open(kTieredLogEnd, true) && after_kafka.open(kTieredLogEnd, true));
  EXPECT_TRUE(log->damage().contains(Offset(0)));
  EXPECT_FALSE(after_kafka.log->damage().any());
  EXPECT_TRUE(after_kafka.log->is_remote(Offset(0)));
}

TEST_F(TieredLogTest, ACrashInARestartLeavesTheOldLogOrTheNewOne) {
  const auto images = std::make_shared<std::vector<std::unique_ptr<sim::SimFileSystem>>>();
  disk->observe([this, images](sim::DiskCall, const std::string&) {
    images->push_back(disk->clone(1));
    for (int i = 0; i < 3; ++i) images->push_back(disk->after_power_loss(images->size()));
  });
  ASSERT_TRUE(detached([&](Log& old) { return old.restart(remote_state(), now); }));
  expect_restarted(*log);
  std::set<Offset> ends;
  for (auto& image : *images) {
    SCOPED_TRACE(image->tree());
    Fixture after(std::move(image));
    after.options = options;
    ASSERT_TRUE(after.open(kTieredLogEnd));
    ends.insert(after.log->log_end());
    after.log->log_end() == kTieredLogEnd ? after.check() : expect_restarted(*after.log);
    ASSERT_FALSE(HasFailure());
  }
  EXPECT_EQ(ends, (std::set{kTieredLogEnd, kRestartOffset}));
}

TEST_F(TieredLogTest, ARestartThatAShortageInterruptsCanBeRepeated) {
  const RestartState state = remote_state();
  for (int64_t calls = 0;; ++calls) {
    Fixture copy(disk->clone(1));
    copy.options = options;
    ASSERT_TRUE(copy.open(kTieredLogEnd));
    copy.disk->observe([&files = *copy.disk, left = calls](sim::DiskCall, const std::string&) mutable {
      if (left-- == 0) files.set_out_of_descriptors("no path");
    });
    const auto restart = [&](Log& old) { return old.restart(state, now); };
    if (copy.detached(restart)) break;
    copy.disk->clear_faults();
    ASSERT_TRUE(copy.detached(restart)) << calls;
    expect_restarted(*copy.log);
    ASSERT_TRUE(copy.open(kTieredLogEnd));
    expect_restarted(*copy.log);
  }
}

TEST_F(TieredLogTest, AnInterruptedRestartIsDroppedIfTheLogHasMovedOn) {
  ASSERT_TRUE(close());
  for (const Offset start : {Offset(100), kRestartOffset}) {  // the second has another epoch history
    ASSERT_TRUE(disk->replace(file("restart-" + offset_file_name(start, ".producers")),
                              as_bytes(format_producer_snapshot(ProducerState()))));
    ASSERT_TRUE(disk->replace(file("restart-" + offset_file_name(start, ".epochs")),
                              as_bytes(std::string("0\n1\n1 0\n"))));
  }
  ASSERT_TRUE(open(kTieredLogEnd, true));
  EXPECT_EQ(log->log_end(), kTieredLogEnd);
  check();
}

TEST_F(TieredLogTest, ARestartThatFormat3LeftWithoutSegmentsIsCompleted) {
  RestartState state = remote_state();
  state.epochs.truncate_from_start(state.log_start);
  state.epochs.truncate_from_end(state.start);
  Fixture older;
  older.options = options;
  ASSERT_TRUE(older.disk->create_directories(kDirectory));
  ASSERT_TRUE(older.disk->replace(file("restart-" + offset_file_name(state.start, ".producers")),
                                  as_bytes(state.producer_snapshot)));
  ASSERT_TRUE(older.disk->replace(file("restart-" + offset_file_name(state.start, ".epochs")),
                                  as_bytes(format_leader_epochs(state.epochs.entries()))));
  ASSERT_TRUE(older.open(kTieredLogEnd));
  expect_restarted(*older.log);
}

TEST_F(TieredLogTest, OnlyFlushedAndIntactSegmentsAreOffered) {
  const auto closed = ClosedSegments::list(*log, Offset(0));
  ASSERT_TRUE(log->roll(now));
  EXPECT_EQ(ClosedSegments::list(*log, Offset(0)).size(), closed.size());
  ASSERT_TRUE(flush());
  EXPECT_EQ(ClosedSegments::list(*log, Offset(0)).back().end, kTieredLogEnd);
  log->damage().set_bad_indexes(third, true);
  EXPECT_EQ(ClosedSegments::list(*log, Offset(0)).back().end, third);
  ASSERT_TRUE(detached([&](Log& cut) { return cut.truncate_to(third - 2, now); }));
  EXPECT_TRUE(ClosedSegments::is_current(*log, closed[0]));
  EXPECT_FALSE(ClosedSegments::is_current(*log, closed[1]));
}

TEST_F(TieredLogTest, AnExportRebuildsADamagedSnapshot) {
  const ClosedSegment second = ClosedSegments::list(*log, Offset(0))[1];
  const std::string path = file(offset_file_name(third, kSnapshotSuffix));
  const std::string intact = *disk->read_whole(path);
  disk->flip_bit(path, 12);
  const auto exported = ClosedSegments::prepare_export(*log, second).run(now);
  ASSERT_TRUE(exported) << exported.error().message;
  EXPECT_EQ(exported->producer_snapshot, intact);
  EXPECT_EQ(exported->offset_index,
            *disk->read_whole(file(offset_file_name(second.base, kOffsetIndexSuffix))));
  EXPECT_EQ(exported->epochs.earliest()->start, Offset(0));
  EXPECT_EQ(exported->epochs.latest()->start, third - 2);
  EXPECT_EQ(exported->segment.newest_ms, 1001);
}

TEST_F(TieredLogTest, ALostSnapshotDoesNotHideTheAbortOfRemoteRecords) {
  const LeaderEpoch epoch(70);
  now += 3'600'000;
  ASSERT_TRUE(append({.producer_id = 4, .producer_epoch = 0, .sequence = 0, .transactional = true},
                     {.leader_epoch = epoch}));
  ASSERT_TRUE(append({.timestamp = now, .producer_id = 5, .producer_epoch = 0, .sequence = 0},
                     {.leader_epoch = epoch}));
  ASSERT_TRUE(log->roll(now));
  const Offset base = log->active_base();
  ASSERT_TRUE(append_bytes(make_marker({.producer_id = 4, .commit = false}),
                           {.origin = AppendOrigin::kCoordinator, .leader_epoch = epoch}));
  ASSERT_TRUE(flush());
  options.local_retention_bytes = 1;
  log->update_options(options);
  ASSERT_TRUE(*retain_once(log->log_end(), {.end = base}));
  ASSERT_EQ(log->local_start(), base);
  const std::string path = file(offset_file_name(base, kSnapshotSuffix)), intact = *disk->read_whole(path);
  disk->flip_bit(path, 12);
  ASSERT_TRUE(open(base));
  const ReadRequest aborts{
      .offset = kTieredLogEnd, .upper_bound = base, .aborted_transactions = true, .only_aborted = true};
  EXPECT_FALSE(read_now(*log, aborts));
  EXPECT_FALSE(log->damage().needs_local_repair());
  ASSERT_TRUE(detached([&](Log& repaired) { return restore_first_snapshot(repaired, base, intact, now); }));
  EXPECT_FALSE(log->damage().any());
  EXPECT_EQ(read_now(*log, aborts).value().aborted.at(0).first_offset, kTieredLogEnd);
  EXPECT_FALSE(log->producers().find(ProducerId(7))) << "no old sequences from the bucket";
  EXPECT_EQ(log->producers().entries().at(ProducerId(5)).last_sequence(), 0) << "it may still retry";
}

TEST_F(TieredLogTest, AnExportDoesNotGuessTheStateOfTheRemotePart) {
  drop_two_segments();
  const ClosedSegment first = ClosedSegments::list(*log, third).at(0);
  for (const Offset offset : {first.base, first.end})
    disk->flip_bit(file(offset_file_name(offset, kSnapshotSuffix)), 12);
  const auto exported = ClosedSegments::prepare_export(*log, first).run(now);
  ASSERT_FALSE(exported);
  EXPECT_EQ(exported.error().code, ErrorCode::kCorruptMessage);
}

}  // namespace
}  // namespace moldau::test
