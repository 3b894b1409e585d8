#include <gtest/gtest.h>

#include "sim/sim_file_system.h"

namespace moldau::sim {
namespace {

class Tampering : public testing::Test {
 protected:
  Tampering() {
    EXPECT_TRUE(disk_.create_directories("/data/t-0") && disk_.sync_dir("/") && disk_.sync_dir("/data"));
    EXPECT_TRUE(disk_.replace("/data/t-0/a", as_bytes("old")));
  }

  SimFileSystem disk_{1};
};

TEST_F(Tampering, AnErasedFileStaysOpenAndDoesNotReturn) {
  const auto file = disk_.open("/data/t-0/a", io::OpenMode::kRead).value();
  const int64_t calls = disk_.calls();
  disk_.erase("/data/t-0");
  EXPECT_EQ(disk_.calls(), calls);
  EXPECT_EQ(file->size().value(), 3);
  disk_.power_loss(Loss::kEverything);
  EXPECT_EQ(disk_.files_below("/data"), std::vector<std::string>());
}

TEST_F(Tampering, AnOpenFileShowsWhatWasWrittenOverIt) {
  const auto file = disk_.open("/data/t-0/a", io::OpenMode::kRead).value();
  disk_.overwrite("/data/t-0/a", {});
  EXPECT_EQ(file->size().value(), 0);
  EXPECT_TRUE(file->cached(0, 1));
  disk_.evict("/data/t-0/a");
  EXPECT_FALSE(file->cached(0, 1));
}

TEST_F(Tampering, AMountedCopyHasItsOldFilesAndAnotherIdentity) {
  const auto copy = disk_.clone(2);
  const std::string identity = disk_.identity("/data/t-0/a").value();
  const int64_t used = disk_.used_bytes();
  ASSERT_TRUE(disk_.replace("/data/t-0/a", as_bytes("new")) && disk_.replace("/data/b", as_bytes("new")));
  disk_.mount("/data", *copy);
  EXPECT_NE(disk_.identity("/data/t-0/a").value(), identity);
  disk_.power_loss(Loss::kEverything);
  EXPECT_EQ(disk_.files_below("/data"), std::vector<std::string>{"/data/t-0/a"});
  EXPECT_EQ(disk_.read_whole("/data/t-0/a").value(), "old");
  EXPECT_EQ(disk_.used_bytes(), used);
}

}  // namespace
}  // namespace moldau::sim
