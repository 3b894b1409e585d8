#include "replication/logs/replica_copy.h"

#include <gtest/gtest.h>

#include "record/batch_builder.h"
#include "replication/logs/replica_swap.h"
#include "sim/sim_file_system.h"

namespace moldau {
namespace {

struct SilentLogger : io::Logger {
  void write(io::Level /*level*/, std::string_view /*component*/, std::string_view /*line*/) override {}
};

std::map<std::string, std::string> files_in(io::FileSystem& files, const std::string& directory) {
  std::map<std::string, std::string> all;
  const auto entries = files.list(directory);
  for (const io::DirectoryEntry& entry : *entries)
    all[entry.name] = *files.read_whole(directory + "/" + entry.name);
  return all;
}

// The layout is always one change behind, as it may be in the pool.
TEST(ReplicaCopyTest, EqualsTheLogAfterAnyMixOfAppendsAndTruncations) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    sim::Prng random(seed);
    sim::SimFileSystem disk(seed);
    SilentLogger logger;
    LogOpen how;
    how.directory = "/one/t-0";
    how.options.segment_bytes = 1000;
    how.options.index_interval_bytes = 100;
    const auto log = std::move(*Log::open(disk, logger, how));
    ASSERT_TRUE(disk.create_directories("/two/future"));
    ASSERT_TRUE(disk.sync_dir("/two") && disk.sync_dir("/"));
    ReplicaCopy copy(disk, {"/one/t-0", "/one/deleted", "/two/future", "/two/t-0"});
    for (int step = 0; step < 80; ++step) {
      const LogLayout before = layout_of(*log);
      const int64_t choice = random.between(0, 19);
      if (choice == 0) {
        ASSERT_TRUE(log->truncate_to(Offset(random.between(0, log->log_end().value)), 0));
      } else if (choice == 1 && step % 3 == 0) {
        ASSERT_TRUE(log->truncate_fully_and_start_at(log->active_base(), 0));
      } else if (auto flush = choice < 6 ? log->prepare_flush(log->log_end()) : nullptr) {
        flush->run();
        ASSERT_TRUE(log->complete_flush(std::move(flush)));
      } else {
        BatchBuilder builder({});
        builder.add(step, std::nullopt, as_bytes(std::string(150, static_cast<char>(step))));
        std::string batch = builder.build();
        ASSERT_TRUE(log->append_as_leader({reinterpret_cast<uint8_t*>(batch.data()), batch.size()},
                                          {.leader_epoch = LeaderEpoch(step / 10)}));
      }
      if (random.between(0, 2) == 0) ASSERT_TRUE(copy.advance(before, random.between(1, 1500))) << seed;
    }
    const auto finished = copy.finish(layout_of(*log));
    ASSERT_TRUE(finished && finished->caught_up) << seed;
    EXPECT_EQ(finished->end, log->log_end());
    const auto expected = files_in(disk, "/one/t-0");
    ASSERT_TRUE(copy.rename_source() && copy.rename_future());
    ASSERT_EQ(files_in(*disk.after_power_loss(seed), "/two/t-0"), expected) << seed;
  }
}

}  // namespace
}  // namespace moldau
