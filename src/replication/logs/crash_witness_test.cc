#include "replication/logs/crash_witness.h"

#include <gtest/gtest.h>

#include "log/state/segment_names.h"
#include "log/state/testdata/batches.h"
#include "sim/sim_world.h"

namespace moldau {
namespace {

// Each test begins with a running broker of epoch 7, whose one log has several unsynced segments.
class CrashWitnessTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(disk_.create_directories("/data"));
    ASSERT_TRUE(disk_.sync_dir("/"));
    ASSERT_TRUE(disk_.replace("/data/meta.properties", {}));
    restart();
    run(7);
    append(20, 0);
  }
  // The epoch that the new process claims.
  int64_t restart() {
    disk_.process_kill();
    log_.reset();
    directories_.clear();
    io::Logger& logger = node_.runtime().logger();
    directories_.push_back(LogDirectory::open(disk_, logger, {.root = "/data"}).value());
    witness_ = CrashWitness(directories_, logger);
    return witness_.claimed_epoch().value;
  }
  // Whether recovery leaves no doubt.
  bool load() {
    LogOpen how;
    how.options.segment_bytes = 500;
    how.witness = witness_.slot_for("t-0", id_);
    how.witnessed = witness_.extent_before_crash(id_);
    LogDirectory& root = *directories_.front();
    log_ = (root.found().empty() ? root.create("t", id_.partition, id_.topic_id, how)
                                 : root.load(root.found().front(), how))
               .value();
    evidence_ = {
        .claim = StopClaim::kCrash, .log_end = log_->log_end(), .damaged = !log_->damage().ranges().empty()};
    witness_.testify(id_, log_.get(), evidence_);
    log_->attach(cache_);
    return !judge_replica(evidence_, {}).refutes_claim;
  }
  void run(int64_t epoch) {
    EXPECT_TRUE(load());
    witness_.set_fingerprint(CrashWitness::fingerprint(disk_, {"/data"}));
    witness_.arm(BrokerEpoch(epoch));
  }
  void append(int batches, int epoch) {
    for (int i = 0; i < batches; ++i) {
      auto batch = test::make_batch({.records = 1});
      ASSERT_TRUE(log_->append_as_leader(batch, {.leader_epoch = LeaderEpoch(epoch)}));
    }
  }
  void truncate(int64_t to) {
    log_->detach();
    ASSERT_TRUE(log_->truncate_to(Offset(to), 0));
    log_->attach(cache_);
  }
  static std::string segment(Offset base) { return "/data/t-0/" + offset_file_name(base, kLogSuffix); }
  std::string active() const { return segment(log_->active_base()); }
  void overwrite(const std::string& path, const std::string& content) {
    ASSERT_TRUE(disk_.open(path, io::OpenMode::kTruncate).value()->write_at(0, as_bytes(content)));
  }

  sim::SimWorld world_{{.seed = 1}};
  sim::SimNode& node_ = world_.add_node("broker");
  sim::SimFileSystem& disk_ = node_.disk();
  const TopicPartition id_{Uuid{1, 2}, PartitionId(0)};
  FileCache cache_{16};
  CrashWitness::Directories directories_;
  CrashWitness witness_;
  ReplicaEvidence evidence_;
  std::unique_ptr<Log> log_;
};

TEST_F(CrashWitnessTest, EachCrashKeepsTheLastEpoch) {
  EXPECT_EQ(restart(), 7);
  EXPECT_EQ(restart(), 7) << "a process that loads no log leaves the claim";
  run(9);
  EXPECT_EQ(restart(), 9);
}

TEST_F(CrashWitnessTest, TruncationAndATornLastWriteAreNoLoss) {
  truncate(9);
  overwrite(active(), disk_.read_whole(active()).value() + "torn");
  EXPECT_EQ(restart(), 7);
  EXPECT_TRUE(load());
}

TEST_F(CrashWitnessTest, HighWatermarkSurvivesACrashButNoTruncation) {
  log_->on_high_watermark(Offset(15));
  restart();
  run(8);
  EXPECT_EQ(evidence_.witnessed_high_watermark, Offset(15));
  log_->on_high_watermark(Offset(15));
  truncate(9);
  append(10, 1);
  restart();
  run(9);
  EXPECT_EQ(evidence_.witnessed_high_watermark, Offset(9));
}

TEST_F(CrashWitnessTest, DeletedLogsAreNoLoss) {
  for (int i = 0; i < 200; ++i)
    witness_.slot_for(std::to_string(i), {Uuid{3, 4}, PartitionId(i)}).note({Offset(1)});
  for (int i = 0; i < 200; ++i) witness_.forget(std::to_string(i));
  EXPECT_EQ(restart(), 7);
}

TEST_F(CrashWitnessTest, PowerLossAfterARestartIsUncleanAlsoIfRecoveryCrashes) {
  restart();
  run(9);
  disk_.power_loss();
  EXPECT_EQ(restart(), -1);
  load();
  EXPECT_EQ(restart(), -1);
  EXPECT_FALSE(witness_.follows_process_crash());
}

TEST_F(CrashWitnessTest, RemountIsUnclean) {
  disk_.remount();
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, RollbackInPlaceIsUnclean) {
  truncate(1);
  const std::string before = disk_.read_whole(active()).value();
  append(1, 0);
  overwrite(active(), before);
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, RollbackToADivergedLogOfTheSameSizeIsFoundByRecovery) {
  truncate(2);
  const std::string before = disk_.read_whole(active()).value();
  truncate(1);
  append(1, 1);
  overwrite(active(), before);
  EXPECT_EQ(restart(), 7);
  EXPECT_FALSE(load());
}

TEST_F(CrashWitnessTest, ZeroedTailIsFoundByRecovery) {
  disk_.zero(active(), 0, log_->segments().back().size);
  EXPECT_EQ(restart(), 7);
  EXPECT_FALSE(load());
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, RemovedFirstSegmentIsUnclean) {
  ASSERT_TRUE(disk_.remove(segment(Offset(0))));
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, RemovedLogIsUnclean) {
  ASSERT_TRUE(disk_.remove_all("/data/t-0"));
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, UnseenWriteBackErrorStaysUnclean) {
  disk_.fail_write_back(active());
  EXPECT_EQ(restart(), -1);
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, FailedSyncIsUnclean) {
  disk_.inject({.call = sim::DiskCall::kSync, .path_part = ".log"});
  log_->detach();
  EXPECT_FALSE(log_->close(0));
  EXPECT_EQ(restart(), -1);
}

TEST_F(CrashWitnessTest, FailedDirectoryIsFinal) {
  witness_.spoil("/data is offline");
  witness_.arm(BrokerEpoch(7));
  EXPECT_EQ(restart(), -1);
}

}  // namespace
}  // namespace moldau
