// Damage in the metadata log on simulated disks. The oracle checks that nothing committed is lost or changed.
#include "raft/repair/metadata_repair.h"

#include <gtest/gtest.h>

#include "raft/driver/testdata/quorum_of_drivers.h"
#include "raft/repair/file_survey.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

class DamagedQuorum : public test::QuorumOfDrivers {
 public:
  struct Batch {
    std::string path;
    int64_t position, size;
  };

  DamagedQuorum(uint64_t seed, int voters, const test::CountingOptions& options = test::counting_options(),
                int observers = 0)
      : QuorumOfDrivers(seed, voters, observers, options,
                        seed % 2 ? test::VotersIn::kLog : test::VotersIn::kConfiguration) {
    EXPECT_TRUE(world().run_until([this] { return oracle.committed.size() >= 40 && all_have_all(); }, 30s));
    world().run_for(3s);
  }

  std::vector<std::string> files(int number, std::string_view suffix) {
    const std::string directory = raft_directory("/data");
    const auto entries = node(number).disk().list(directory);
    std::vector<std::string> paths;
    for (const io::DirectoryEntry& entry : *entries)
      if (entry.name.ends_with(suffix) && entry.name != snapshot_name(kBootstrapSnapshot))
        paths.push_back(directory + "/" + entry.name);
    return paths;
  }
  std::vector<Batch> batches(int number) {
    std::vector<Batch> out;
    for (const std::string& path : files(number, ".log")) {
      const auto note = [&](int64_t position, const BatchHeader& batch) {
        out.push_back({path, position, static_cast<int64_t>(batch.size())});
      };
      EXPECT_TRUE(walk_metadata_file(**node(number).disk().open(path, io::OpenMode::kRead), Offset(0),
                                     PageCache::kUse, note));
    }
    return out;
  }
  void flip(int number, const Batch& batch, int64_t within = 62) {
    node(number).disk().flip_bit(batch.path, batch.position + within,
                                 static_cast<int>(world().workload().below(8)));
  }
  void crash_all(sim::Crash how = sim::Crash::kPowerLoss) {
    for (int i = 1; i <= size(); ++i) world().crash(node(i), how);
  }
  void scrub(int number) {
    node(number).post([this, number] {
      process(number).repair().scrub(500, [this, number](const Result<MetadataRepair::Step>& step) {
        ASSERT_TRUE(step) << step.error().message;
        step->finished ? void(++passes_) : scrub(number);
      });
    });
  }
  // Returns how much damage the nodes have found since they started.
  uint64_t scrub_all() {
    passes_ = 0;
    for (int i = 1; i <= size(); ++i) scrub(i);
    EXPECT_TRUE(world().run_until([this] { return passes_ == size(); }, 30s));
    return found();
  }
  uint64_t found() {
    uint64_t count = 0;
    for (int i = 1; i <= size(); ++i) count += process(i).repair().damage().found;
    return count;
  }
  bool intact() {
    if (!all_have_all() || !leader()) return false;
    for (int i = 1; i <= size(); ++i)
      if (!process(i).repair().damage().ranges.empty()) return false;
    return true;
  }
  bool all_are_flushed() {
    for (int i = 1; i <= size(); ++i)
      if (RaftDriver& raft = *process(i).raft();
          raft.quorum().is_voter() && raft.parts().log.durable() < raft.next_offset())
        return false;
    return true;
  }
  // The restart shows that the files are repaired, not only the memory.
  void expect_healed() {
    restart_missing();
    const bool healed = world().run_until([this] { return intact(); }, 60s);
    ASSERT_EQ(oracle.faults, std::vector<std::string>());
    ASSERT_TRUE(healed) << state();
    // A power loss would tear records that a snapshot has overtaken, and that counts as new damage.
    ASSERT_TRUE(world().run_until([this] { return all_are_flushed(); }, 60s));
    crash_all();
    restart_missing();
    ASSERT_TRUE(world().run_until([this] { return intact(); }, 60s)) << state();
    EXPECT_EQ(scrub_all(), 0U);
    for (int i = 1; i <= size(); ++i) EXPECT_TRUE(files(i, ".salvage").empty());
  }

 private:
  int passes_ = 0;
};

test::CountingOptions with_short_log() {
  test::CountingOptions options = test::counting_options();
  options.snapshot_every = 25;
  options.goal = 70;
  options.raft.segment_bytes = 600;
  options.raft.retention_bytes = 0;
  return options;
}

TEST(MetadataRepairTest, SoleVoterRefusesAnyDamagedByteAndChangesNothing) {
  for (uint64_t within = 0; within < 64; ++within) {
    SCOPED_TRACE(within);
    DamagedQuorum q(within, 1);
    q.crash_all();
    const auto batches = q.batches(1);
    q.flip(1, within % 3 ? batches[5] : batches.back(), static_cast<int64_t>(within));
    const std::string before = q.node(1).disk().tree();
    q.restart_missing();
    ASSERT_TRUE(q.world().run_until([&] { return !q.oracle.faults.empty(); }, 10s));
    EXPECT_TRUE(q.oracle.faults[0].contains("moldau quorum recover")) << q.oracle.faults[0];
    EXPECT_EQ(q.node(1).disk().tree(), before);
  }
}

TEST(MetadataRepairTest, AFlippedBitAboveTheFlushedEndIsNoTornTail) {
  for (const size_t from_end : {1U, 3U}) {
    DamagedQuorum q(from_end, 1);
    q.crash_all();
    const auto batches = q.batches(1);
    q.flip(1, batches[batches.size() - from_end]);
    const auto survey = survey_metadata_files(q.node(1).disk(), raft_directory("/data"),
                                              OffsetAndEpoch{Offset(0), LeaderEpoch(0)}, LeaderEpoch(1));
    EXPECT_EQ(survey.value().usable, batches.size() - from_end);
    EXPECT_TRUE(survey.value().lacks_records());
  }
}

TEST(MetadataRepairTest, TornTailIsNoDamage) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 1);
    q.world().crash_at_disk_call(q.node(1), static_cast<int64_t>(seed), sim::Crash::kPowerLoss);
    q.node(1).post([&] { q.process(1).set_goal(1000); });
    ASSERT_TRUE(q.world().run_until([&] { return !q.node(1).running(); }, 10s));
    q.restart_missing();
    ASSERT_TRUE(q.world().run_until([&] { return q.intact(); }, 10s));
    EXPECT_EQ(q.found(), 0U);
  }
}

TEST(MetadataRepairTest, DifferentDamageOnAllStoppedNodesHealsDespiteCrashes) {
  for (uint64_t seed = 1; seed <= 80 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 3, test::counting_options(), 1);
    q.crash_all();
    for (int i = 1; i <= 4; ++i) {
      const auto batches = q.batches(i);
      for (const size_t at : {2 * static_cast<size_t>(i - 1), batches.size() - static_cast<size_t>(i)})
        q.flip(i, batches[at], q.world().workload().between(0, batches[at].size - 1));
    }
    q.restart_missing();
    q.world().crash_at_disk_call(q.node(2), static_cast<int64_t>(seed), sim::Crash::kPowerLoss);
    ASSERT_TRUE(q.world().run_until([&] { return !q.node(2).running(); }, 30s));
    q.expect_healed();
  }
}

TEST(MetadataRepairTest, DamagedVoterElectsNoLogThatLacksWhatItAcknowledged) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    DamagedQuorum q(seed, 3);
    const int leader = q.leader(), behind = leader % 3 + 1, damaged = behind % 3 + 1;
    const size_t common = q.batches(behind).size();
    q.world().crash(q.node(behind), sim::Crash::kProcessKill);
    q.node(leader).post([&] { q.process(leader).set_goal(60); });
    ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 60; }, 10s));
    for (const int number : {leader, damaged}) q.world().crash(q.node(number), sim::Crash::kProcessKill);
    q.flip(damaged, q.batches(damaged)[common]);
    for (const int number : {behind, damaged}) q.world().start(q.node(number));
    EXPECT_FALSE(q.world().run_until([&] { return q.leader() != 0; }, 20s));
    EXPECT_EQ(q.process(damaged).repair().damage().ranges.at(0).waiting_for, std::vector{BrokerId(leader)});
    q.expect_healed();
  }
}

TEST(MetadataRepairTest, AVoterThatLosesItsTailWithThePowerElectsNoShorterLog) {
  for (uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 3);
    const int leader = q.leader();
    const int behind = (leader % 3) + 1;
    const int follower = (behind % 3) + 1;
    const int victim = seed <= 10 ? leader : follower;
    const size_t common = q.batches(behind).size();
    q.world().crash(q.node(behind), sim::Crash::kProcessKill);
    q.node(leader).post([&] { q.process(leader).set_goal(60); });
    ASSERT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() >= 60; }, 10s));
    for (const int number : {leader, follower}) q.world().crash(q.node(number), sim::Crash::kPowerLoss);
    const auto lost = q.batches(victim)[common];
    ASSERT_TRUE(
        q.node(victim).disk().open(lost.path, io::OpenMode::kCreate).value()->truncate(lost.position));
    for (const int number : {behind, victim}) q.world().start(q.node(number));
    EXPECT_FALSE(q.world().run_until([&] { return q.leader() != 0; }, 20s));
    q.expect_healed();
  }
}

Offset synced_flushed_end(DamagedQuorum& q, int number) {
  const auto disk = q.node(number).disk().after_power_loss(1, sim::Loss::kEverything);
  return read_flushed_end(*disk, raft_directory("/data")).value().value_or(OffsetAndEpoch{}).offset;
}

TEST(MetadataRepairTest, TheLostEndIsDurableAlthoughItsFirstSyncFails) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    std::optional<Offset> at_truncation;
    DamagedQuorum q(seed, 3);
    q.crash_all(sim::Crash::kProcessKill);
    const Offset flushed = synced_flushed_end(q, 1);
    auto& disk = q.node(1).disk();
    const std::string path = q.files(1, kFlushedEndFile).at(0), content = disk.read_whole(path).value();
    ASSERT_TRUE(disk.replace(path, as_bytes(std::string(content.size(), '\0'))));
    ASSERT_TRUE(disk.open(path, io::OpenMode::kReadWrite).value()->write_at(0, as_bytes(content)));
    const auto last = q.batches(1).back();
    q.flip(1, last);
    disk.inject({.call = sim::DiskCall::kSync, .path_part = path});
    disk.observe([&](sim::DiskCall call, const std::string& file) {
      if (call == sim::DiskCall::kTruncate && file == last.path && !at_truncation)
        at_truncation = synced_flushed_end(q, 1);
    });
    q.world().start(q.node(1));
    EXPECT_TRUE(q.world().run_until([&] { return at_truncation.has_value(); }, 5s));
    EXPECT_EQ(at_truncation, flushed);
  }
}

TEST(MetadataRepairTest, ATruncationLowersTheFlushedEndNoFurtherThanTheLog) {
  DamagedQuorum q(2, 3);
  const int old = q.leader();
  const std::array others{(old % 3) + 1, ((old + 1) % 3) + 1};
  const Offset committed = synced_flushed_end(q, old);
  for (const int number : others) q.world().crash(q.node(number), sim::Crash::kProcessKill);
  q.node(old).post([&] { q.process(old).set_goal(60); });
  ASSERT_TRUE(q.world().run_until([&] { return synced_flushed_end(q, old) > committed; }, 5s));
  q.world().crash(q.node(old), sim::Crash::kProcessKill);
  for (const int number : others) q.world().start(q.node(number));
  ASSERT_TRUE(q.world().run_until([&] { return q.leader() != 0; }, 30s));
  q.world().start(q.node(old));
  EXPECT_FALSE(q.world().run_until([&] { return synced_flushed_end(q, old) < committed; }, 10s));
  EXPECT_TRUE(q.intact());
}

TEST(MetadataRepairTest, AVoterAcknowledgesNothingWhileItCannotWriteTheFlushedEnd) {
  DamagedQuorum q(2, 2);
  const int leader = q.leader();
  const size_t before = q.oracle.committed.size();
  auto& disk = q.node(3 - leader).disk();
  disk.inject({.call = sim::DiskCall::kWrite,
               .path_part = "flushed-end",
               .times = sim::kSticky,
               .error = io::IoError::Kind::kNoSpace});
  q.node(leader).post([&] { q.process(leader).set_goal(60); });
  EXPECT_FALSE(q.world().run_until([&] { return q.oracle.committed.size() > before; }, 1s));
  disk.clear_faults();
  EXPECT_TRUE(q.world().run_until([&] { return q.oracle.committed.size() > before; }, 10s));
  EXPECT_EQ(q.oracle.faults, std::vector<std::string>());
}

TEST(MetadataRepairTest, VotersWithoutALeaderFetchASnapshotFromEachOther) {
  for (uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 3, with_short_log());
    q.crash_all();
    q.node(1).disk().flip_bit(q.files(1, ".checkpoint").back(), 400);
    ASSERT_TRUE(q.node(2).disk().remove(q.files(2, ".checkpoint").back()));
    q.flip(3, q.batches(3).back());
    q.expect_healed();
  }
}

// A leader or a broker may write a snapshot of committed records before its own log has flushed them.
TEST(MetadataRepairTest, UnflushedSegmentsAroundTheSnapshotDoNotPreventTheStart) {
  test::CountingOptions options = test::counting_options();
  options.snapshot_every = 25;
  options.raft.segment_bytes = 600;
  for (uint64_t seed = 1; seed <= 6 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 3, options);
    q.crash_all();
    auto& disk = q.node(1).disk();
    for (const std::string& path : q.files(1, ".log"))
      ASSERT_TRUE((*disk.open(path, io::OpenMode::kReadWrite))->truncate(0));
    ASSERT_TRUE(replace_flushed_end(disk, raft_directory("/data"), {}));
    q.expect_healed();
  }
}

TEST(MetadataRepairTest, DamageBelowTheSnapshotCostsNothingDespiteCrashes) {
  test::CountingOptions options = test::counting_options();
  options.snapshot_every = 25;
  for (uint64_t seed = 1; seed <= 70 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 1, options);
    q.crash_all();
    q.flip(1, q.batches(1)[3], static_cast<int64_t>(seed % 64));
    q.restart_missing();
    q.world().crash_at_disk_call(q.node(1), static_cast<int64_t>(seed), sim::Crash::kPowerLoss);
    ASSERT_TRUE(q.world().run_until([&] { return !q.node(1).running(); }, 30s));
    q.expect_healed();
  }
}

// The start skips the segments below the snapshot, so only the stored ranges show this damage.
TEST(MetadataRepairTest, RepairOfASegmentBelowTheSnapshotResumesAfterACrash) {
  test::CountingOptions options = test::counting_options();
  options.snapshot_every = 25;
  options.raft.segment_bytes = 600;
  DamagedQuorum q(1, 1, options);
  q.flip(1, q.batches(1)[1]);
  q.node(1).post([&] { q.process(1).raft()->parts().log.log().damage().suspect(Offset(0)); });
  ASSERT_TRUE(q.world().run_until([&] { return !q.files(1, kManifestFile).empty(); }, 10s));
  q.crash_all(sim::Crash::kProcessKill);
  q.restart_missing();
  ASSERT_TRUE(
      q.world().run_until([&] { return q.open(1) && q.process(1).repair().damage().repaired == 1; }, 30s));
  q.expect_healed();
}

TEST(MetadataRepairTest, RunningNodesHealFromMemory) {
  for (uint64_t seed = 0; seed < 64 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, seed % 3 ? 3 : 1, seed % 5 == 0 ? test::counting_options() : with_short_log());
    for (int i = 1; i <= q.size(); ++i) {
      sim::SimFileSystem& disk = q.node(i).disk();
      switch (seed % 5) {
        case 1: disk.flip_bit(q.files(i, ".checkpoint").back(), 400); break;
        case 2: ASSERT_TRUE(disk.remove(q.files(i, ".checkpoint").back())); break;
        case 3: ASSERT_TRUE(disk.remove(q.files(i, ".log").back())); break;
        default: q.flip(i, q.batches(i).back(), static_cast<int64_t>(seed));
      }
    }
    EXPECT_EQ(q.scrub_all(), static_cast<uint64_t>(q.size()));
    q.node(q.leader()).post([&q, leader = q.leader()] { q.process(leader).set_goal(200); });
    q.expect_healed();
  }
}

TEST(MetadataRepairTest, ScrubFindsDamageBeforeTheLogStart) {
  test::CountingOptions options = with_short_log();
  options.raft.segment_bytes = 1 << 20;
  for (uint64_t within = 0; within < 24 && !HasFailure(); ++within) {
    SCOPED_TRACE(within);
    DamagedQuorum q(within, 1, options);
    q.node(1).post([&] { q.process(1).set_goal(100); });  // a second snapshot moves the start
    q.world().run_for(3s);
    ASSERT_GT(q.process(1).raft()->log_start(), Offset(30));
    q.flip(1, q.batches(1)[9], static_cast<int64_t>(within));
    EXPECT_EQ(q.scrub_all(), 1U);
    q.expect_healed();
  }
}

TEST(MetadataRepairTest, LeaderServesNoDamageToAFollowerThatCatchesUp) {
  for (uint64_t within = 0; within < 24 && !HasFailure(); ++within) {
    SCOPED_TRACE(within);
    DamagedQuorum q(within, 1, test::counting_options(), 1);
    q.world().crash(q.node(2), sim::Crash::kProcessKill);
    ASSERT_TRUE(q.node(2).disk().remove_all("/data"));
    q.flip(1, q.batches(1)[7], static_cast<int64_t>(within));
    q.restart_missing();
    ASSERT_TRUE(q.world().run_until([&] { return q.intact(); }, 30s));
    EXPECT_EQ(q.process(1).repair().damage().repaired, 1U);
    EXPECT_EQ(q.process(2).repair().damage().found, 0U);
    q.expect_healed();
  }
}

TEST(MetadataRepairTest, DamageInRecordsThatAreNotAppliedYetIsFetchedAgain) {
  for (uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DamagedQuorum q(seed, 3);
    q.crash_all();
    q.restart_missing();
    q.network().set_lost_percent(100);
    q.world().run_for(1s);
    q.network().set_lost_percent(0);
    for (int i = 1; i <= 3; ++i) q.flip(i, q.batches(i)[4 * static_cast<size_t>(i)]);
    if (seed > 10) q.scrub_all();
    q.expect_healed();
  }
}

}  // namespace
}  // namespace moldau
