#include "log/log_directory.h"
#include "log/testdata/log_fixture.h"

namespace moldau {
namespace {

// A stopped node with one log of 60 records in several segments.
struct StoppedDirectory {
  explicit StoppedDirectory(bool clean) {
    const auto directory = LogDirectory::open(disk, lines, {.root = test::kRoot}).value();
    const auto log = directory->create("t", PartitionId(0), topic_id, how).value();
    FileCache cache(8);
    log->attach(cache);
    for (int i = 0; i < 30; ++i) {
      auto batch = test::make_batch({.records = 2});
      EXPECT_TRUE(log->append_as_leader(batch, {.leader_epoch = LeaderEpoch(0), .now_ms = 5000}));
    }
    log->detach();
    active_base = log->active_base();
    folder = log->directory();
    EXPECT_TRUE(log->close(5000));
    EXPECT_TRUE(
        directory->write_checkpoint(CheckpointKind::kRecoveryPoint, {{{"t", PartitionId(0)}, Offset(60)}}));
    if (clean) EXPECT_TRUE(directory->write_clean_shutdown(1));
  }

  Result<std::unique_ptr<Log>> start() {
    TRY_ASSIGN(const auto directory, LogDirectory::open(disk, lines, {.root = test::kRoot}));
    EXPECT_EQ(directory->found().at(0).topic_id, topic_id);
    return directory->load(directory->found().at(0), how);
  }
  std::string active(std::string_view suffix) const {
    return folder + "/" + offset_file_name(active_base, suffix);
  }

  sim::SimFileSystem disk{1};
  test::Lines lines;
  const Uuid topic_id{7, 7};
  LogOpen how{.options = {.segment_bytes = 1000, .index_interval_bytes = 100}, .now_ms = 5000};
  std::string folder;
  Offset active_base;
};

TEST(UnreadableStart, NoSingleFileOfALogStopsIt) {
  StoppedDirectory sample(true);
  const auto entries = sample.disk.list(sample.folder).value();
  for (const bool clean : {true, false})
    for (const io::DirectoryEntry& entry : entries) {
      StoppedDirectory node(clean);
      const std::string path = node.folder + "/" + entry.name;
      node.disk.make_unreadable(path, 0);
      const auto log = node.start();
      ASSERT_TRUE(log) << log.error().message;
      EXPECT_EQ((*log)->log_start(), Offset(0)) << path;
      EXPECT_EQ((*log)->log_end(), path == node.active(kLogSuffix) ? node.active_base : Offset(60)) << path;
    }
}

TEST(UnreadableStart, ACheckpointIsReadFromItsCopy) {
  StoppedDirectory node(true);
  const std::string path = std::string(test::kRoot) + "/recovery-point-offset-checkpoint";
  const auto open = [&] { return LogDirectory::open(node.disk, node.lines, {.root = test::kRoot}); };
  node.disk.make_unreadable(path, 0);
  EXPECT_EQ(open().value()->checkpoint(CheckpointKind::kRecoveryPoint).at({"t", PartitionId(0)}), Offset(60));
  node.disk.make_unreadable(path + ".tmp", 0);
  EXPECT_FALSE(open());
}

TEST(UnreadableStart, TheMarkerOfACleanStopIsRemoved) {
  StoppedDirectory node(true);
  const std::string path = std::string(test::kRoot) + "/" + std::string(kCleanShutdownFile);
  node.disk.make_unreadable(path, 0);
  EXPECT_EQ(node.start().value()->log_end(), Offset(60));
  EXPECT_FALSE(node.disk.exists(path).value());
}

TEST(UnreadableStart, TheRecordsAroundABadBlockAreFlushed) {
  test::Fixture node;
  node.options.segment_bytes = 1 << 20;
  ASSERT_TRUE(node.open(Offset(0), true));
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(node.append({.value_bytes = 1000}));
  node.how.witnessed = extent_of(*node.log);
  node.how.only_copy = true;
  node.disk->make_unreadable(node.log->directory() + "/" + offset_file_name(Offset(0), kLogSuffix), 8192);
  ASSERT_TRUE(node.open(Offset(0)));
  ASSERT_TRUE(node.flush());
  EXPECT_EQ(node.log->recovery_point(), Offset(20));
  EXPECT_EQ(node.log->damage().ranges().size(), 1);
}

TEST(UnreadableStart, TheOnlyCopyAndAFailedDiskStayAsTheyAre) {
  for (const bool only_copy : {true, false}) {
    StoppedDirectory node(true);
    node.how.only_copy = only_copy;
    node.disk.make_unreadable(node.active(kLogSuffix), 0);
    if (!only_copy) node.disk.make_unreadable(node.folder + "/" + std::string(kManifestFile), 0);
    EXPECT_FALSE(node.start());
    EXPECT_FALSE(node.disk.read_whole(node.active(kLogSuffix)));
  }
}

}  // namespace
}  // namespace moldau
