// Logs that share a journal, and what a start finds after a power loss.
#include <gtest/gtest.h>

#include <random>

#include "log/owner/log_owner.h"
#include "log/sync/directory_syncs.h"
#include "log/testdata/manual_runtime.h"
#include "log/testdata/one_log.h"

namespace moldau {
namespace {

constexpr size_t kJournaledLogs = 3;
constexpr const char* kJournalPath = "/data/journal";

class JournalBench {
 public:
  struct Replica {
    std::unique_ptr<LogOwner> owner;
    std::vector<std::vector<uint8_t>> batches;  // one record each
    size_t acknowledged = 0;
  };

  explicit JournalBench(int32_t segment_bytes = 1 << 20, int volume_percent = 0)
      : how{.options = {.segment_bytes = segment_bytes}},
        disk(test::fresh_disk(1, {.volume_percent = volume_percent})) {
    how.options.flush_messages = 1;
    journal->set_allowed(true);
    for (size_t i = 0; i < kJournaledLogs; ++i) create(i);
    append_to_all(2);  // the first is too early for the marks
    flush_all();
  }

  void flush_all() {
    runtime.time += std::chrono::minutes(5);
    for (int round = 0; round < 2; ++round) runtime.fire_timers();  // a mark first waits for other logs
    runtime.finish();
  }

  void create(size_t i) {
    auto log = directory->create("t", PartitionId(static_cast<int32_t>(i)), Uuid{1, 2}, how);
    replicas[i] = {
        std::make_unique<LogOwner>(LogOwner::Parts{runtime, runtime, lines, cache, [](const Status&) {}},
                                   std::move(log).value()),
        {}};
    replicas[i].owner->set_directory(syncs);
  }

  void append(size_t i, size_t bytes = 600, bool syncs = true) {
    Replica& replica = replicas[i];
    auto batch = test::make_batch({.value_bytes = bytes, .timestamp = ++appends_});
    replica.batches.push_back(batch);
    const auto appended =
        replica.owner->log().append_as_leader(replica.batches.back(), {.leader_epoch = LeaderEpoch(1)});
    ASSERT_TRUE(appended);
    if (appended->rolled) replica.owner->flush();
    if (!syncs) return;
    replica.owner->sync([&replica, count = replica.batches.size()](const Status& synced) {
      if (!synced) return;
      EXPECT_GT(count, replica.acknowledged) << "in order";
      replica.acknowledged = count;
    });
  }

  void append_to_all(int rounds) {
    for (int round = 0; round < rounds; ++round) {
      for (size_t i = 0; i < kJournaledLogs; ++i) append(i);
      runtime.finish();
    }
  }

  void truncate(size_t i, size_t to) {
    Replica& replica = replicas[i];
    replica.owner->acquire(LogOwner::Purpose::kTruncation, [&replica, to] {
      replica.acknowledged = std::min(replica.acknowledged, to);
      replica.owner->run_detached(
          [to](Log& log, WallMs now) { return log.truncate_to(Offset(static_cast<int64_t>(to)), now); },
          LogOwner::RetryOn::kAnyShortage,
          [&replica, to](const Status& truncated) {
            EXPECT_TRUE(truncated);
            replica.batches.resize(to);
            replica.owner->release();
          });
    });
  }

  std::unique_ptr<Log> retire(size_t i) {
    replicas[i].owner->retire([] {});
    runtime.finish();
    return replicas[i].owner->take();
  }

  void random_step(std::mt19937& dice) {
    const size_t i = dice() % kJournaledLogs, kind = dice() % 100;
    if (kind == 99) {
      runtime.time += std::chrono::seconds(1);
      runtime.fire_timers();
    } else if (kind >= 35) {
      auto& tasks = kind < 75 ? runtime.posted : runtime.jobs;
      if (!tasks.empty()) test::ManualRuntime::run_one(tasks, kind < 75 ? 0 : dice() % tasks.size());
    } else if (replicas[i].owner->available()) {
      if (kind == 0) return truncate(i, replicas[i].batches.size() * 3 / 4);
      append(i, kind == 1 ? 9000 : dice() % 900, kind > 5);
    }
  }

  std::unique_ptr<LogDirectory> start(sim::SimFileSystem& image) {
    auto started = LogDirectory::open(image, lines, {.root = test::kRoot}).value();
    EXPECT_TRUE(remove_replayed_journal(image, test::kRoot, {}));
    return started;
  }

  // Each log has all that was acknowledged, and nothing that was truncated.
  void expect_recovered(sim::SimFileSystem& image) {
    const auto started = start(image);
    EXPECT_FALSE(started->journal_damaged());
    for (const FoundLog& found : started->found()) {
      if (found.parsed.kind != LogDirectoryKind::kLog) continue;
      const Replica& replica = replicas[static_cast<size_t>(found.parsed.partition.value)];
      const auto log = started->load(found, how).value();
      const auto stored = test::stored_batches(image, *log);
      ASSERT_GE(stored.size(), replica.acknowledged) << found.name;
      ASSERT_LE(stored.size(), replica.batches.size()) << found.name;
      for (size_t i = 0; i < stored.size(); ++i) ASSERT_TRUE(stored[i].bytes == replica.batches[i]) << i;
    }
  }

  void cut_power_at_every_call(sim::SimFileSystem& of) {
    of.observe([this, &of](sim::DiskCall, const std::string& path) {
      SCOPED_TRACE(path);
      if (!testing::Test::HasFailure()) expect_recovered(*of.after_power_loss(++cuts_));
    });
  }

  std::unique_ptr<sim::SimFileSystem> without_unsynced() const {
    return disk->after_power_loss(1, sim::Loss::kEverything);
  }

  LogOpen how;
  test::Lines lines;
  std::unique_ptr<sim::SimFileSystem> disk;
  std::unique_ptr<LogDirectory> directory = start(*disk);
  test::ManualRuntime runtime;
  FileCache cache{16};
  std::shared_ptr<DirectorySyncs> syncs = std::make_shared<DirectorySyncs>(
      DirectorySyncs::Parts{*disk, runtime, runtime, lines, 1, test::kRoot, kMinJournalBytes, 77});
  Journal* journal = &syncs->journal();
  std::array<Replica, kJournaledLogs> replicas;

 private:
  WallMs appends_ = 0;
  uint64_t cuts_ = 0;
};

TEST(JournalTest, LogsShareOneSync) {
  JournalBench b;
  const int64_t before = b.disk->calls(sim::DiskCall::kSync);
  b.append_to_all(1);
  EXPECT_EQ(b.disk->calls(sim::DiskCall::kSync), before + 1);
  for (const auto& replica : b.replicas) {
    EXPECT_EQ(replica.acknowledged, 3U);
    EXPECT_EQ(replica.owner->log().unflushed(), 0);
    EXPECT_EQ(replica.owner->log().recovery_point(), Offset(2));
  }
  const auto image = b.without_unsynced();
  EXPECT_EQ(read_journal_ends(*image, test::kRoot)->at("t-1"), (OffsetAndEpoch{Offset(3), LeaderEpoch(1)}));
  b.expect_recovered(*image);
  EXPECT_FALSE(*image->exists(kJournalPath));
}

int64_t syncs_of(const JournalBench& b) {
  return b.disk->calls(sim::DiskCall::kSync) + b.disk->calls(sim::DiskCall::kSyncDir);
}

// Runs what is due, but leaves the pool's first `held` jobs alone.
void finish_except(JournalBench& b, size_t held) {
  while (b.runtime.jobs.size() > held || !b.runtime.posted.empty())
    b.runtime.posted.empty() ? test::ManualRuntime::run_one(b.runtime.jobs, held)
                             : test::ManualRuntime::run_one(b.runtime.posted, 0);
}

void run_posted(JournalBench& b) {
  finish_except(b, SIZE_MAX);
}

TEST(JournalTest, ALargeAppendSyncsOnlyItsSegment) {
  JournalBench b;
  const int64_t before = syncs_of(b);
  b.append(0, 200'000);
  b.runtime.finish();
  EXPECT_EQ(syncs_of(b), before + 1);
  EXPECT_EQ(b.journal->counts().bytes.load(), 0U);
  EXPECT_EQ(b.replicas[0].acknowledged, 3U);
  b.expect_recovered(*b.without_unsynced());
}

TEST(JournalTest, AppendsOfLaterTurnsJoinTheCommitThatHasNotBegun) {
  JournalBench b;
  for (int i = 0; i < 3; ++i) b.append(0), run_posted(b);
  b.runtime.finish();
  EXPECT_EQ(b.journal->counts().commits.load(), 1U);
  EXPECT_EQ(b.replicas[0].acknowledged, 5U);
}

TEST(JournalTest, NoAppendWaitsForTheFlushAfterARoll) {
  for (const size_t bytes : {1000, 40'000}) {
    JournalBench b(50'000);
    b.append(0, 48'500);
    b.runtime.finish();
    b.append(0, bytes, false);
    run_posted(b);
    ASSERT_EQ(b.runtime.jobs.size(), 1U) << "the flush";
    b.append(0);
    finish_except(b, 1);
    EXPECT_EQ(b.replicas[0].acknowledged, 5U);
    EXPECT_EQ(b.journal->counts().commits.load(), bytes == 1000 ? 1U : 0U);
    b.expect_recovered(*b.without_unsynced());
  }
}

TEST(JournalTest, LogsShareTheSyncsOfAFullHalfAndOfAFlush) {
  JournalBench b(1 << 20, 100);
  const int64_t before = syncs_of(b);
  b.append_to_all(8);
  EXPECT_EQ(syncs_of(b), before + 8 + 1);
  EXPECT_EQ(b.journal->usage().needed_bytes, 2 * kJournalBlockBytes);
  b.flush_all();
  EXPECT_LE(syncs_of(b), before + 8 + 1 + 4);
  EXPECT_EQ(b.replicas[2].owner->log().recovery_point(), Offset(10));
}

TEST(JournalTest, AFailedSyncOfAFlushFailsTheSyncBesideIt) {
  JournalBench b;
  b.append(0, 200'000, false);
  b.replicas[0].owner->flush();
  b.append(0);
  run_posted(b);
  ASSERT_EQ(b.runtime.jobs.size(), 2U);
  b.disk->inject({.call = sim::DiskCall::kSync, .path_part = ".log"});
  b.runtime.finish();
  EXPECT_EQ(b.replicas[0].acknowledged, 2U);
}

TEST(JournalTest, NoEntryFollowsOneThatWasRefused) {
  JournalBench b;
  b.append(0), run_posted(b);
  b.append(0), run_posted(b);
  b.disk->inject({.call = sim::DiskCall::kRead, .path_part = "t-0"});
  b.cut_power_at_every_call(*b.disk);
  b.runtime.finish();
  EXPECT_EQ(b.journal->counts().entries.load(), 0U);
  EXPECT_EQ(b.replicas[0].acknowledged, 4U);
}

TEST(JournalTest, ANearlyFullDiskGetsASmallerJournal) {
  const auto disk = test::fresh_disk(1);
  disk->set_capacity(1 << 20);
  test::ManualRuntime runtime;
  test::Lines lines;
  const DirectorySyncs syncs({*disk, runtime, runtime, lines, 1, test::kRoot, 64 << 20, 77});
  syncs.journal().set_allowed(true);
  syncs.journal().when_created(runtime, [](bool created) { EXPECT_TRUE(created); });
  runtime.finish();
  EXPECT_EQ(syncs.journal().usage().file_bytes, 128 << 10);
}

TEST(JournalTest, PowerLossAtEveryDiskCall) {
  for (uint32_t seed = 0; seed < 4; ++seed) {
    SCOPED_TRACE(seed);
    JournalBench b(20'000, seed % 2 == 0 ? 0 : 100);
    b.cut_power_at_every_call(*b.disk);
    std::mt19937 dice(seed);
    for (int step = 0; step < 500; ++step) b.random_step(dice);
    b.runtime.finish();
    EXPECT_GT(b.journal->counts().bytes.load(), uint64_t{kMinJournalBytes}) << "it has wrapped";
    for (size_t i = 0; i < kJournaledLogs; ++i) EXPECT_TRUE(b.retire(i)->close(0));
    EXPECT_TRUE(b.directory->write_clean_shutdown(1));
    EXPECT_FALSE(b.disk->tree().contains("journal"));
  }
}

TEST(JournalTest, PowerLossAtEveryDiskCallOfAReplay) {
  JournalBench b;
  b.append_to_all(16);
  const auto image = b.without_unsynced();
  b.cut_power_at_every_call(*image);
  b.expect_recovered(*image);
}

TEST(JournalTest, RecreatedLogGetsNoOldRecords) {
  JournalBench b;
  b.append_to_all(3);
  b.retire(0);
  ASSERT_TRUE(b.directory->rename("t-0", LogDirectoryKind::kDelete, Uuid{3, 4}));
  b.create(0);
  b.flush_all();
  b.append_to_all(2);
  b.expect_recovered(*b.without_unsynced());
}

TEST(JournalTest, EntriesAreVoidOnceAnotherReleaseHasLoadedTheLog) {
  JournalBench b;
  b.append_to_all(3);
  const auto image = b.without_unsynced();
  ASSERT_EQ(Log::open(*image, b.lines, {.directory = test::kDirectory}).value()->log_end(), Offset(2));
  b.replicas[0].batches.resize(2);
  b.replicas[0].acknowledged = 2;
  b.expect_recovered(*image);
}

TEST(JournalTest, FullJournalFallsBackUntilThePinsAreReleased) {
  JournalBench b;
  b.append_to_all(1);
  b.replicas[0].owner->acquire(LogOwner::Purpose::kMove, [] {});  // it cannot flush
  for (int i = 0; i < 30; ++i) b.append(1), b.runtime.finish();
  EXPECT_EQ(b.replicas[1].acknowledged, 33U);
  const uint64_t commits = b.journal->counts().commits;
  EXPECT_LT(commits, 14U);
  b.expect_recovered(*b.without_unsynced());
  b.replicas[0].owner->release();
  b.runtime.finish();
  b.append_to_all(1);
  EXPECT_EQ(b.journal->counts().commits.load(), commits + 1);
}

TEST(JournalTest, FailedCommitFallsBackForGood) {
  for (const auto call : {sim::DiskCall::kWrite, sim::DiskCall::kSync}) {
    JournalBench b;
    b.append_to_all(2);
    b.disk->inject({.call = call, .path_part = kJournalPath});
    b.cut_power_at_every_call(*b.disk);
    b.append_to_all(2);
    EXPECT_FALSE(b.journal->ready());
    EXPECT_EQ(b.replicas[0].acknowledged, 6U);
  }
}

TEST(JournalTest, DamagedCommitIsReportedUntilACleanStop) {
  JournalBench b;
  b.append_to_all(3);
  const auto image = b.without_unsynced();
  image->flip_bit(kJournalPath, 2 * kJournalBlockBytes + 100);
  auto started = b.start(*image);
  EXPECT_TRUE(started->journal_damaged());
  const auto log = started->load(started->found().front(), b.how).value();
  EXPECT_EQ(log->log_end(), Offset(5));
  EXPECT_TRUE(log->damage().contains(Offset(3)));
  started.reset();
  EXPECT_TRUE(b.start(*image)->journal_damaged());
  EXPECT_TRUE(b.start(*image)->write_clean_shutdown(1));
  EXPECT_FALSE(b.start(*image)->journal_damaged());
}

TEST(JournalTest, MissingJournalIsDamage) {
  JournalBench b;
  const auto image = b.without_unsynced();
  ASSERT_TRUE(image->remove(kJournalPath));
  EXPECT_TRUE(b.start(*image)->journal_damaged());
  image->power_loss();
  EXPECT_TRUE(b.start(*image)->journal_damaged());
}

std::unique_ptr<sim::SimFileSystem> with_moved_log(JournalBench& b) {
  b.append_to_all(3);
  auto image = b.without_unsynced();
  EXPECT_TRUE(image->create_directories("/other"));
  EXPECT_TRUE(JournalFile::create(*image, "/other", {uint64_t{1} << 50, kMinJournalBytes}));
  EXPECT_TRUE(image->rename("/data/t-0", "/other/t-0"));
  return image;
}

TEST(JournalTest, ALogThatWasMovedByHandGetsItsEntries) {
  JournalBench b;
  const auto image = with_moved_log(b);
  ASSERT_TRUE(replay_journal(*image, b.lines, test::kRoot));
  EXPECT_FALSE(remove_replayed_journal(*image, test::kRoot, std::vector<std::string>{"/other"}));
  const auto other =
      LogDirectory::open(*image, b.lines, {.root = "/other", .log_dirs = {test::kRoot}}).value();
  EXPECT_FALSE(other->journal_damaged());
  EXPECT_EQ(other->load(other->found().front(), b.how).value()->log_end(), Offset(5));
}

TEST(JournalTest, ADeadThirdDiskDoesNotStopTheReplayIntoAMovedLog) {
  JournalBench b;
  const auto image = with_moved_log(b);
  ASSERT_TRUE(image->create_directories("/dead"));
  ASSERT_TRUE(JournalFile::create(*image, "/dead", {uint64_t{1} << 51, kMinJournalBytes}));
  image->make_unreadable("/dead/" + std::string(kJournalFile), 0);
  const auto other =
      LogDirectory::open(*image, b.lines, {.root = "/other", .log_dirs = {"/dead", test::kRoot}}).value();
  EXPECT_EQ(other->load(other->found().front(), b.how).value()->log_end(), Offset(5));
}

TEST(JournalTest, TheMarkOfAnAbsentJournalIsDamage) {
  JournalBench b;
  EXPECT_TRUE(replay_journal(*with_moved_log(b), b.lines, "/other").value().damaged);
}

TEST(JournalTest, OneHeaderIsEnough) {
  JournalBench b;
  b.append_to_all(1);
  b.disk->flip_bit(kJournalPath, 9);
  b.expect_recovered(*b.without_unsynced());
  b.disk->flip_bit(kJournalPath, kMinJournalBytes - kJournalBlockBytes + 9);
  const auto image = b.without_unsynced();
  const auto started = b.start(*image);
  EXPECT_TRUE(started->journal_damaged());
  EXPECT_EQ(started->load(started->found().front(), b.how).value()->log_end(), Offset(3));
}

TEST(JournalTest, DamageBeforeAnEntryIsNotTakenForATornWrite) {
  JournalBench b;
  b.append_to_all(2);
  const auto image = b.without_unsynced();
  image->flip_bit("/data/t-0/00000000000000000000.log", 100);
  const auto started = b.start(*image);
  const auto log = started->load(started->found().front(), b.how).value();
  EXPECT_EQ(log->log_end(), Offset(4));
  EXPECT_TRUE(log->damage().contains(Offset(0)));
}

TEST(JournalTest, TheDurableEndSurvivesAPowerLossAtEveryDiskCallOfAStart) {
  JournalBench b;
  b.append_to_all(3);
  const auto image = b.without_unsynced();
  const auto expect_kept = [&] {
    const auto again = image->after_power_loss(1, sim::Loss::kEverything);
    const auto started = b.start(*again);
    again->flip_bit("/data/t-0/00000000000000000000.log", (2 * std::ssize(b.replicas[0].batches[0])) + 100);
    const auto log = started->load(started->found().front(), b.how).value();
    EXPECT_EQ(log->log_end(), Offset(5));
    EXPECT_TRUE(log->damage().contains(Offset(2)));
  };
  image->observe([&](sim::DiskCall, const std::string&) { expect_kept(); });
  {
    const auto started = b.start(*image);
    for (const FoundLog& found : started->found()) {
      const auto log = started->load(found, b.how).value();
      EXPECT_EQ(log->unflushed(), 0);
      auto flush = log->prepare_flush(log->log_end());
      flush->run();
      EXPECT_TRUE(log->complete_flush(std::move(flush)));
    }
  }
  image->observe({});
  expect_kept();
  EXPECT_FALSE(image->after_power_loss(1, sim::Loss::kEverything)->tree().contains(".replayed."));
}

TEST(JournalTest, ASegmentThatShrinksAfterTheReplayHasLostRecords) {
  JournalBench b;
  b.append_to_all(3);
  const auto image = b.without_unsynced();
  b.start(*image);
  ASSERT_TRUE((*image->open("/data/t-0/00000000000000000000.log", io::OpenMode::kReadWrite))
                  ->truncate(3 * std::ssize(b.replicas[0].batches[0])));
  const auto started = b.start(*image);
  EXPECT_EQ(started->load(started->found().front(), b.how).value()->damage().status(), LogStatus::kShort);
}

TEST(JournalTest, CreationSurvivesAFailureOfEveryDiskCall) {
  for (int64_t skip = 0;; ++skip) {
    const auto disk = test::fresh_disk(1);
    disk->inject({.call = {}, .path_part = {}, .skip = skip});
    const bool created = JournalFile::create(*disk, test::kRoot, {1, kMinJournalBytes}).has_value();
    EXPECT_FALSE(disk->tree().contains(kNewJournalFile));
    const auto image = disk->after_power_loss(static_cast<uint64_t>(skip));
    test::Lines lines;
    EXPECT_FALSE(replay_journal(*image, lines, test::kRoot).value().damaged);
    EXPECT_TRUE(remove_replayed_journal(*image, test::kRoot, {}));
    EXPECT_FALSE(image->tree().contains(kJournalFile));
    if (created) break;
  }
}

}  // namespace
}  // namespace moldau
