#include "server/recovery/quorum_recovery.h"

#include <gtest/gtest.h>

#include "metadata/bootstrap_records.h"
#include "protocol/metadata/topic_record.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"
#include "record/batch_builder.h"
#include "server/recovery/read_node.h"
#include "sim/sim_world.h"

namespace moldau::server {
namespace {

const std::string kSegment = "/a/__cluster_metadata-0/00000000000000000000.log";

// A sole controller whose log has a leader change, the feature levels, and a topic in the last batch.
class QuorumRecoveryTest : public testing::Test {
 protected:
  QuorumRecoveryTest() {
    log_ = build_leader_change({LeaderEpoch(1), options_.node_id, {}, {}}, {}, Offset(0), 1);
    append(default_bootstrap_records());
    last_batch_ = log_.size();
    RecordBuffer topic;
    topic.add(protocol::TopicRecord{.name = "orders", .topic_id = {7, 1}}, 0);
    topic.add(PartitionRegistration{.replicas = {1}}.to_record({7, 1}, PartitionId(0)), 0);
    append(topic);
    EXPECT_TRUE(prepare_raft_directory(disk_, "/a") && disk_.sync_dir("/") &&
                disk_.replace(kSegment, as_bytes(log_)));
    EXPECT_TRUE(write_election_state(disk_, "/a", {.epoch = LeaderEpoch(1), .voters = {options_.node_id}}));
    EXPECT_TRUE(disk_.replace("/a/meta.properties", as_bytes("version=1\ncluster.id=c\nnode.id=" +
                                                             std::to_string(options_.node_id.value))));
  }
  void append(const RecordBuffer& records) {
    BatchBuilder batch({.base_offset = end_, .leader_epoch = LeaderEpoch(1)});
    for (size_t i = 0; i < records.size(); ++i) batch.add(1, std::nullopt, records[i]);
    end_ = batch.next_offset();
    log_ += batch.build();
  }
  NodeBackup read(io::FileSystem& disk) { return read_stopped_node(disk, options_).value().backup; }
  Result<RecoveryPlan> plan(const RecoveryRequest& request) {
    return plan_recovery(options_, request, node_.runtime().random(), 1);
  }
  bool recover(io::FileSystem& disk) {
    return install_recovery(disk, node_.runtime().random(), options_, plan({{read(disk)}}).value(), 1)
        .has_value();
  }
  bool has_old_log(io::FileSystem& disk) {
    return std::ranges::any_of(disk.list("/a").value(), [&](const io::DirectoryEntry& entry) {
      return disk.read_whole("/a/" + entry.name + "/00000000000000000000.log").value_or("") == log_;
    });
  }

  NodeOptions options_ = parse_node_options(default_properties({{"log.dirs", "/a"}})).value();
  sim::SimWorld world_{sim::WorldOptions{.seed = 1}};
  sim::SimNode& node_ = world_.add_node("n");
  sim::SimFileSystem disk_{1};
  std::string log_;
  size_t last_batch_ = 0;
  Offset end_{1};
};

TEST_F(QuorumRecoveryTest, CanBeRepeatedAfterAPowerLossAtAnyCall) {
  std::vector<std::unique_ptr<sim::SimFileSystem>> crashed;
  disk_.observe([&](sim::DiskCall, const std::string&) {
    for (int i = 0; i < 4; ++i) crashed.push_back(disk_.after_power_loss(crashed.size()));
  });
  ASSERT_TRUE(recover(disk_));
  ASSERT_GT(crashed.size(), 40U);
  for (const auto& disk : crashed) {
    ASSERT_TRUE(recover(*disk)) << disk->tree();
    disk->power_loss();
    const NodeBackup after = read(*disk);
    EXPECT_TRUE(after.image.topic("orders") && predates_recovery(LeaderEpoch(1), after.image.epoch()));
    EXPECT_TRUE(has_old_log(*disk)) << disk->tree();
  }
}

TEST_F(QuorumRecoveryTest, ACopyEndsAtAnyDamagedByte) {
  for (size_t at = last_batch_; at < log_.size(); ++at) {
    const auto disk = disk_.clone(at);
    disk->flip_bit(kSegment, static_cast<int64_t>(at), 1);
    const NodeBackup copy = read(*disk);
    EXPECT_EQ(copy.image.end(), (OffsetAndEpoch{end_ - int64_t{2}, LeaderEpoch(1)})) << at - last_batch_;
    EXPECT_FALSE(copy.damage.empty()) << at - last_batch_;
  }
}

TEST_F(QuorumRecoveryTest, TheLogReplacesADamagedSnapshot) {
  ASSERT_TRUE(disk_.replace(raft_directory("/a") + "/" + snapshot_name({end_, LeaderEpoch(1)}), {}));
  EXPECT_TRUE(read(disk_).image.topic("orders"));
}

TEST_F(QuorumRecoveryTest, OtherVotersNeedADynamicQuorumOnAFormerVoter) {
  RecoveryRequest request{{read(disk_)}};
  request.nodes[0].voters.emplace_back(8);
  EXPECT_FALSE(plan(request));
  request.dynamic = true;
  EXPECT_EQ(plan(request).value().missing, std::vector{8});
  request.nodes[0].voters = {BrokerId(8)};
  EXPECT_FALSE(plan(request));
}

}  // namespace
}  // namespace moldau::server
