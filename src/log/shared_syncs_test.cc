// Many logs are created and closed together, with one sync of the volume for each step or with single syncs.
#include <gtest/gtest.h>

#include "log/close_logs.h"
#include "log/log_directory.h"
#include "log/testdata/log_fixture.h"

namespace moldau {
namespace {

class SharedSyncs : public ::testing::TestWithParam<bool> {
 protected:
  using Logs = std::vector<std::unique_ptr<Log>>;

  static bool is_shared() { return GetParam(); }
  void open() {
    directory_.reset();
    directory_ = LogDirectory::open(*disk_, lines_, {.root = test::kRoot}).value();
  }
  Logs create(int count) {
    std::vector<NewLog> wanted;
    wanted.reserve(static_cast<size_t>(count));
    for (int i = 0; i < count; ++i) wanted.push_back({"t", PartitionId(i), Uuid{1, 2}, {}});
    Logs logs;
    for (auto& log : directory_->create(std::move(wanted))) logs.push_back(std::move(log).value());
    return logs;
  }
  Logs load() {
    open();
    Logs logs;
    for (const FoundLog& found : directory_->found()) {
      EXPECT_EQ(found.topic_id, (Uuid{1, 2})) << found.name;
      logs.push_back(directory_->load(found, {}).value());
    }
    return logs;
  }
  void append_to_each(const Logs& logs, int32_t epoch) {
    for (const auto& log : logs) {
      auto batch = test::make_batch({.records = 2});
      log->attach(cache_);
      ASSERT_TRUE(log->append_as_leader(batch, {.leader_epoch = LeaderEpoch(epoch), .now_ms = 5000}));
      log->detach();
    }
  }
  Status close(Logs logs) {
    return close_logs(*disk_, test::kRoot, std::move(logs), [](size_t) {});
  }
  void stop(Logs logs) {
    ASSERT_TRUE(close(std::move(logs)));
    ASSERT_TRUE(directory_->write_clean_shutdown(1));
  }
  // The syncs and all calls of the disk that `action` makes.
  std::pair<int64_t, int64_t> costs_of(const std::function<void()>& action) const {
    const auto syncs = [&] {
      return disk_->calls(sim::DiskCall::kSync) + disk_->calls(sim::DiskCall::kSyncDir);
    };
    const int64_t syncs_before = syncs(), calls_before = disk_->calls();
    action();
    return {syncs() - syncs_before, disk_->calls() - calls_before};
  }
  // Calls `check` with each disk that a power loss during `action` may leave.
  void after_each_power_loss(const std::function<void()>& action, const std::function<void()>& check) {
    std::vector<std::unique_ptr<sim::SimFileSystem>> images;
    disk_->observe([&](sim::DiskCall, const std::string&) {
      for (int i = 0; i < 8; ++i) images.push_back(disk_->after_power_loss(images.size()));
    });
    action();
    for (auto& image : images) {
      directory_.reset();
      disk_ = std::move(image);
      check();
    }
  }

  std::unique_ptr<sim::SimFileSystem> disk_ =
      std::make_unique<sim::SimFileSystem>(1, sim::SimDiskOptions{.volume_percent = is_shared() ? 100 : 0});
  test::Lines lines_;
  FileCache cache_{8};
  std::unique_ptr<LogDirectory> directory_;
};

INSTANTIATE_TEST_SUITE_P(, SharedSyncs, ::testing::Bool());

TEST_P(SharedSyncs, AThousandLogsStayCheap) {
  open();
  Logs logs;
  const auto created = costs_of([&] { logs = create(1000); });
  EXPECT_EQ(created.first, is_shared() ? 2 : 2001);
  EXPECT_LE(created.second, 20'000);
  append_to_each(logs, 0);
  const auto closed = costs_of([&] { ASSERT_TRUE(close(std::move(logs))); });
  EXPECT_EQ(closed.first, is_shared() ? 4 : 10'000);
  EXPECT_LE(closed.second, 30'000);
}

TEST_P(SharedSyncs, ALogWithoutNewRecordsIsClosedWithoutASync) {
  open();
  Logs logs = create(2);
  append_to_each(logs, 0);
  logs.push_back(directory_->create("empty", PartitionId(0), Uuid{1, 2}, {}).value());
  stop(std::move(logs));
  for (int32_t epoch = 1; epoch < 4; ++epoch) {
    logs = load();
    for (const auto& log : logs) log->assign_epoch(LeaderEpoch(epoch), log->log_end());
    EXPECT_EQ(costs_of([&] { ASSERT_TRUE(close(std::move(logs))); }).first, 0);
    ASSERT_TRUE(directory_->write_clean_shutdown(1));
  }
  logs = load();
  EXPECT_EQ(logs.back()->listed_epochs().back().epoch, LeaderEpoch(3));
  append_to_each(logs, 4);
  stop(std::move(logs));
  EXPECT_EQ(disk_->read_whole("/data/t-0/leader-epoch-checkpoint").value(), "0\n2\n0 0\n4 2\n");
  EXPECT_EQ(lines_.text(), "");
}

TEST_P(SharedSyncs, APowerLossDuringACreationLeavesEmptyLogsOrNone) {
  open();
  after_each_power_loss([&] { create(2); },
                        [&] {
                          const auto metadata = disk_->read_whole("/data/t-0/partition.metadata");
                          EXPECT_TRUE(!metadata || parse_partition_metadata(*metadata)) << "Kafka refuses it";
                          for (const auto& log : load()) EXPECT_FALSE(log->damage().any());
                        });
}

TEST_P(SharedSyncs, CreatedLogsSurviveAPowerLoss) {
  open();
  create(3);
  disk_->power_loss(sim::Loss::kEverything);
  EXPECT_EQ(load().size(), 3U);
}

TEST_P(SharedSyncs, AStartCompletesACreationThatAKillHasInterrupted) {
  open();
  std::vector<std::unique_ptr<sim::SimFileSystem>> images;
  disk_->observe([&](sim::DiskCall, const std::string&) { images.push_back(disk_->clone(1)); });
  create(2);
  for (auto& image : images) {
    directory_.reset();
    disk_ = std::move(image);
    const size_t found = load().size();
    disk_->power_loss(sim::Loss::kEverything);
    EXPECT_EQ(load().size(), found);
  }
}

TEST_P(SharedSyncs, APowerLossDuringAStopLeavesNoDamage) {
  open();
  Logs logs = create(2);
  append_to_each(logs, 0);
  stop(std::move(logs));
  logs = load();
  append_to_each(logs, 1);
  after_each_power_loss([&] { stop(std::move(logs)); },
                        [&] {
                          for (const auto& log : load()) {
                            EXPECT_GE(log->log_end(), Offset(directory_->clean_shutdown() ? 4 : 2));
                            EXPECT_EQ(log->damage().status(), LogStatus::kComplete);
                            EXPECT_FALSE(log->damage().any());
                          }
                        });
  EXPECT_FALSE(lines_.contains("manifest")) << lines_.text();
}

TEST_P(SharedSyncs, AStopFailsAfterAFailedWriteBackOrSync) {
  open();
  Logs logs = create(2);
  append_to_each(logs, 0);
  disk_->fail_write_back("/data/t-1/00000000000000000000.log");
  Logs other;
  other.push_back(std::move(logs.front()));
  logs.erase(logs.begin());
  EXPECT_FALSE(close(std::move(logs)));
  disk_->inject({.call = sim::DiskCall::kSync});
  EXPECT_FALSE(close(std::move(other)));
}

}  // namespace
}  // namespace moldau
