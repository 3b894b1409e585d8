#include "replication/synced/synced_file.h"

#include <gtest/gtest.h>

#include "log/testdata/log_fixture.h"
#include "sim/sim_file_system.h"

namespace moldau {
namespace {

struct SyncedFileTest : testing::Test {
  void SetUp() override {
    for (const std::string& root : roots) {
      ASSERT_TRUE(disk.create_directories(root));
      format(root);
    }
    ASSERT_TRUE(disk.sync_dir("/"));
    ASSERT_TRUE(store_synced_file(disk, roots, content));
  }
  void format(const std::string& root) {
    ASSERT_TRUE(disk.replace(root + "/meta.properties", as_bytes(std::string_view("version=1\n"))));
  }

  sim::SimFileSystem disk{1};
  std::vector<std::string> roots{"/a", "/b"};
  SyncedFile content{{Uuid{1, 2}, Uuid{3, 4}}, BrokerEpoch(17), {Uuid{5, 6}, Uuid{7, 8}}};
};

TEST_F(SyncedFileTest, SurvivesPowerLoss) {
  disk.power_loss(sim::Loss::kEverything);
  EXPECT_TRUE(load_synced_file(disk, roots).value() == content);
}

TEST_F(SyncedFileTest, RejectsEveryFlippedBit) {
  const std::string path = "/a/node-state";
  constexpr int kSectionStart = 3 * 4096;
  for (int bit = 8 * kSectionStart; bit < 8 * disk.content(path)->size(); ++bit) {
    disk.flip_bit(path, bit / 8, bit % 8);
    EXPECT_FALSE(load_synced_file(disk, roots)) << bit;
    disk.flip_bit(path, bit / 8, bit % 8);
  }
}

TEST_F(SyncedFileTest, RejectsOtherDirectories) {
  EXPECT_FALSE(load_synced_file(disk, {"/a"}));
  EXPECT_FALSE(load_synced_file(disk, {"/a", "/b", "/c"}));
  format("/b");  // a copy with the same content
  EXPECT_FALSE(load_synced_file(disk, roots));
}

TEST_F(SyncedFileTest, RemovalIsDurableOnFullDisk) {
  disk.set_capacity(disk.used_bytes());
  ASSERT_TRUE(store_synced_file(disk, roots, {}));
  disk.power_loss(sim::Loss::kEverything);
  EXPECT_FALSE(load_synced_file(disk, roots));
}

TEST_F(SyncedFileTest, ClaimsAReplicaBetweenTheRenamesOfItsMove) {
  test::Lines logger;
  const auto open_directories = [&] {
    CrashWitness::Directories directories;
    for (const std::string& root : roots)
      directories.push_back(LogDirectory::open(disk, logger, {.root = root}).value());
    return directories;
  };
  const Uuid topic = *content.topics.begin();
  {
    const auto directories = open_directories();
    ASSERT_TRUE(directories[0]->create("t", PartitionId(3), topic, {}));
    ASSERT_TRUE(
        directories[1]->create("t", PartitionId(3), topic, {}, LogDirectoryKind::kFuture, Uuid{9, 1}));
    ASSERT_TRUE(directories[0]->rename("t-3", LogDirectoryKind::kDelete, Uuid{9, 2}));
  }
  disk.power_loss(sim::Loss::kEverything);
  const SyncedClaim claim = take_over_synced_file(open_directories(), {}, Uuid{9, 3}, logger);
  ASSERT_EQ(claim.replicas.size(), 1U) << logger.text();
  EXPECT_EQ(claim.replicas[0].topic_id, topic);
  EXPECT_EQ(claim.replicas[0].partitions, std::vector{3});
}

}  // namespace
}  // namespace moldau
