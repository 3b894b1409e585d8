#include "server/disks/write_rules.h"

#include <gtest/gtest.h>

#include "sim/sim_file_system.h"

namespace moldau::server {
namespace {

struct ReservedDisk : ::testing::Test {
  static constexpr int64_t kCapacity = 8 << 20, kReserve = kCapacity / 8, kBlock = 4096;
  sim::SimFileSystem disk{1, {.capacity_bytes = kCapacity}};
  io::ReservingFileSystem files{disk, {"/d", "/d2"}, io::kAutomaticReserve, write_rule_of};
  io::DiskReserve& reserve = *files.reserves().front();

  void SetUp() override {
    ASSERT_TRUE(disk.create_directories("/d"));
    ASSERT_TRUE(reserve.resize_file(256 << 10));
  }
  // The number of bytes that the file takes until a write fails.
  int64_t fill(const std::string& path, int64_t step = kBlock) {
    EXPECT_TRUE(files.create_directories(path.substr(0, path.rfind('/'))));
    const auto file = files.open(path, io::OpenMode::kTruncate).value();
    const std::string block(static_cast<size_t>(step), 'x');
    int64_t size = 0;
    while (file->write_at(size, as_bytes(block))) size += step;
    return size;
  }
  int64_t free_bytes() const { return kCapacity - disk.used_bytes(); }
};

TEST_F(ReservedDisk, AMoveStopsAtTheReserveAndTheCleanerAtAQuarter) {
  fill("/d/t-0.1-future/0.log");
  EXPECT_GE(free_bytes(), kReserve - kReserve / 16);
  EXPECT_FALSE(files.admits("/d/t-0", io::SpaceUse::kNewData));
  EXPECT_TRUE(files.admits("/d/t-0", io::SpaceUse::kReplication));
  EXPECT_TRUE(files.admits("/d2/t-0", io::SpaceUse::kNewData));
  fill("/d/t-1/0.log.cleaned");
  EXPECT_LT(free_bytes(), kReserve / 4);
  EXPECT_GE(free_bytes(), kReserve / 4 - kReserve / 16);
}

TEST_F(ReservedDisk, EachUrgencyLeavesSpaceToTheNext) {
  fill("/other/process");
  EXPECT_EQ(fill("/d/t-0/0.log", 32 << 10), 0);
  EXPECT_TRUE(reserve.is_full());
  EXPECT_EQ(fill("/d/__consumer_offsets-0/0.log"), 128 << 10);
  EXPECT_FALSE(reserve.blocks_metadata());
  EXPECT_EQ(fill("/d/__cluster_metadata-0/0.log"), 96 << 10);
  EXPECT_TRUE(reserve.blocks_metadata());
  EXPECT_EQ(fill("/d/t-0/1.snapshot.new.deleted"), 32 << 10);

  ASSERT_TRUE(disk.remove("/other/process"));
  ASSERT_TRUE(reserve.resize_file(256 << 10));
  EXPECT_EQ(disk.status("/d/.moldau.reserve")->size, 256 << 10);
  EXPECT_FALSE(reserve.is_full());
}

TEST(ReserveSizes, SuitSmallAndLargeDisks) {
  constexpr int64_t kGigabyte = 1'000'000'000;
  EXPECT_EQ(io::automatic_reserve_bytes(64 << 20), 8 << 20);
  EXPECT_EQ(io::automatic_reserve_bytes(128 * kGigabyte), 256 << 20);
  EXPECT_EQ(io::automatic_reserve_bytes(10'000 * kGigabyte), 10 * kGigabyte);
  EXPECT_EQ(io::reserve_file_bytes(kGigabyte, 0, 0), 256 << 10);
  EXPECT_EQ(io::reserve_file_bytes(kGigabyte, 10'000, 0), 64 << 20);
  EXPECT_EQ(io::reserve_file_bytes(8 << 20, 1, 50 << 20), 2 << 20);
  EXPECT_EQ(io::reserve_file_bytes(0, 1, 50 << 20), 0);
}

TEST_F(ReservedDisk, ARepairOfTheMetadataLogMayUseTheReserve) {
  fill("/d/t-0/00000000000000000000.log.cleaned");
  EXPECT_GT(fill("/d/__cluster_metadata-0/00000000000000000000.log.cleaned"), kReserve / 8);
}

}  // namespace
}  // namespace moldau::server
