#include "replication/driver/assignment.h"

#include <gtest/gtest.h>

#include "replication/driver/testdata/broker_bench.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::BrokerBench;

constexpr CheckpointKind kRecoveryPoint = CheckpointKind::kRecoveryPoint;
constexpr CheckpointKind kHighWatermark = CheckpointKind::kHighWatermark;

void produce(BrokerBench& b, const std::string& topic, int records) {
  for (int i = 0; i < records; ++i) ASSERT_EQ(b.produce(topic), ErrorCode::kNone);
}

TEST(Assignment, a_clean_stop_and_start_keeps_everything_without_recovery) {
  BrokerBench b(1);
  b.host_topic("t", 3);
  EXPECT_EQ(b.process().assignment().hosted(), 3u);
  produce(b, "t", 5);
  b.close();
  EXPECT_TRUE(b.stopped_cleanly());
  b.restart(sim::Crash::kPowerLoss);
  b.apply();
  EXPECT_EQ(b.partition("t")->high_watermark(), Offset(5));
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(5));
}

TEST(Assignment, a_change_right_behind_a_creation_knows_the_partition) {
  BrokerBench b(3, 1);  // one lane: everything that needn't wait happens within the call
  b.add_topic("t");
  const ImageChange creation = b.change();
  b.change_topic("t");
  const ImageChange change = b.change();
  bool done = false;
  Assignment& assignment = b.process().assignment();
  b.node().post([&] {
    assignment.apply(creation.image, creation.delta,
                     [&] { assignment.apply(change.image, change.delta, [&] { done = true; }); });
  });
  b.wait([&] { return done; });
  EXPECT_EQ(assignment.hosted(), 1u);
  EXPECT_TRUE(b.failures.empty()) << b.failures[0];
}

// ---- behind the steps

constexpr BrokerId kAnother{2};

TEST(Assignment, logs_that_another_leads_are_created_behind_the_steps) {
  constexpr size_t kFollowed = 4 * DataDirectories::kCreatedTogether;
  BrokerBench b(20);
  b.apply();  // the first step creates all
  b.host_topic("t", kFollowed, kAnother);
  Assignment& assignment = b.process().assignment();
  EXPECT_EQ(assignment.hosted(), 0u);
  EXPECT_EQ(assignment.root_of(b.id("t", kFollowed - 1)), 0u);
  b.host_topic("own");
  EXPECT_LE(assignment.hosted(), kFollowed) << "what is led comes first";
  EXPECT_EQ(b.produce("own"), ErrorCode::kNone);
  EXPECT_EQ(b.produce("t"), ErrorCode::kNotLeaderOrFollower);
  b.wait([&] { return assignment.hosted() == kFollowed + 1; });
  EXPECT_EQ(assignment.offline(), 0u);
}

TEST(Assignment, who_becomes_the_leader_has_a_log) {
  for (const int events : {0, 1, 2, 3, 5, 9, 30}) {
    BrokerBench b(static_cast<uint64_t>(200 + events));
    b.apply();  // the first step creates all
    b.host_topic("t", 20, kAnother);
    int left = events;
    b.world().run_until([&] { return --left <= 0; }, 1s);
    b.change_topic("t");
    b.apply();
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone) << events;
    b.wait([&] { return b.process().assignment().hosted() == 20; });
  }
}

TEST(Assignment, a_topic_that_goes_while_its_logs_are_created_leaves_nothing) {
  for (const int events : {0, 1, 2, 3, 5, 9, 30}) {
    BrokerBench b(static_cast<uint64_t>(300 + events));
    b.apply();  // the first step creates all
    b.host_topic("t", 20, kAnother);
    int left = events;
    b.world().run_until([&] { return --left <= 0; }, 1s);
    b.remove_topic("t");
    b.apply();
    EXPECT_EQ(b.process().assignment().hosted(), 0u) << events;
    EXPECT_EQ(b.disk().tree().find("/data/t-0/"), std::string::npos) << b.disk().tree();
    b.host_topic("t", 1);
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone) << events;
    EXPECT_TRUE(b.failures.empty()) << b.failures[0];
  }
}

TEST(Assignment, a_stop_leaves_what_is_still_to_be_created) {
  for (const int events : {0, 1, 2, 3, 5, 9, 30}) {
    BrokerBench b(static_cast<uint64_t>(400 + events));
    b.apply();  // the first step creates all
    b.host_topic("t", 20, kAnother);
    int left = events;
    b.world().run_until([&] { return --left <= 0; }, 1s);
    b.close();
    EXPECT_TRUE(b.stopped_cleanly());
    EXPECT_TRUE(b.failures.empty()) << b.failures[0];
    b.restart(sim::Crash::kProcessKill);
    b.apply();
    EXPECT_EQ(b.process().assignment().hosted(), 20u) << "the first step creates them all";
  }
}

TEST(Assignment, a_full_disk_holds_up_what_is_created_behind_the_steps_until_there_is_room) {
  BrokerBench b(21);
  b.apply();
  b.disk().set_capacity(b.disk().used_bytes());
  b.host_topic("t", 3, kAnother);
  b.wait([&] { return b.process().assignment().offline() == 3; });
  b.disk().set_capacity(int64_t{1} << 40);
  b.world().run_for(12s);
  EXPECT_EQ(b.process().assignment().offline(), 0u);
  EXPECT_EQ(b.process().assignment().hosted(), 3u);
  EXPECT_TRUE(b.failures.empty());
}

// ---- the end comes early

TEST(Assignment, a_stop_before_any_log_was_loaded_changes_nothing) {
  BrokerBench b(2);
  b.host_topic("t");
  produce(b, "t", 5);
  b.checkpoint();
  ASSERT_EQ(b.checkpointed(kHighWatermark, "t"), Offset(5));
  b.restart(sim::Crash::kProcessKill);
  b.close();
  EXPECT_FALSE(b.stopped_cleanly()) << "the log wasn't recovered";
  EXPECT_EQ(b.checkpointed(kHighWatermark, "t"), Offset(5));
  b.restart(sim::Crash::kProcessKill);
  b.apply();
  b.close();
  b.restart(sim::Crash::kProcessKill);
  b.close();
  EXPECT_TRUE(b.stopped_cleanly()) << "the stop before was clean";
  EXPECT_EQ(b.checkpointed(kRecoveryPoint, "t"), Offset(5));
}

TEST(Assignment, a_stop_while_logs_are_being_loaded_waits_for_them_and_leaves_the_rest) {
  for (const int events : {1, 2, 5, 9, 14, 20, 30}) {
    BrokerBench b(static_cast<uint64_t>(100 + events));
    b.host_topic("t", 20);
    produce(b, "t", 5);
    b.checkpoint();
    b.restart(sim::Crash::kProcessKill);
    int left = events;
    const auto applied = b.begin_apply();
    b.world().run_until([&] { return --left <= 0; }, 1s);
    b.close();
    EXPECT_FALSE(*applied) << events;
    EXPECT_EQ(b.checkpointed(kHighWatermark, "t"), Offset(5)) << events;
    EXPECT_TRUE(b.failures.empty()) << b.failures[0];
    b.restart(sim::Crash::kProcessKill);
    b.apply();
    EXPECT_EQ(b.process().assignment().hosted(), 20u);
    EXPECT_EQ(b.partition("t")->high_watermark(), Offset(5)) << events;
  }
}

TEST(Assignment, a_checkpoint_that_is_under_way_when_it_closes_writes_nothing) {
  BrokerBench b(4);
  b.host_topic("t");
  produce(b, "t", 5);
  b.checkpoint();
  bool done = false;
  b.node().post([&] { b.process().assignment().checkpoint([&] { done = true; }); });
  const auto closed = b.begin_close();
  b.world().after_each_event([&] { ASSERT_EQ(b.checkpointed(kHighWatermark, "t"), Offset(5)); });
  b.wait([&] { return done && *closed; });
  b.world().after_each_event({});
}

// ---- deleted topics

TEST(Assignment, a_topic_never_finds_the_checkpoints_of_one_that_had_its_name) {
  BrokerBench b(5);
  b.options.log.flush_messages = 1;
  b.host_topic("t");
  produce(b, "t", 9);
  b.checkpoint();
  ASSERT_EQ(b.checkpointed(kRecoveryPoint, "t"), Offset(9));
  b.remove_topic("t");
  b.apply();
  b.host_topic("t");
  EXPECT_EQ(b.checkpointed(kRecoveryPoint, "t"), std::nullopt);
  EXPECT_EQ(b.checkpointed(kHighWatermark, "t"), std::nullopt);
  EXPECT_EQ(b.partition("t")->high_watermark(), Offset(0));
  produce(b, "t", 2);
  b.restart(sim::Crash::kPowerLoss);
  b.apply();
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(2));
  EXPECT_LE(b.partition("t")->high_watermark(), Offset(2));
}

TEST(Assignment, a_directory_without_partition_metadata_and_manifest_is_nobodys) {
  BrokerBench b(6);
  b.host_topic("t");
  produce(b, "t", 1);
  b.close();
  ASSERT_TRUE(b.disk().remove("/data/t-0/partition.metadata"));
  b.restart(sim::Crash::kProcessKill);
  b.apply();
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(1));
  b.close();
  ASSERT_TRUE(b.disk().remove("/data/t-0/partition.metadata") && b.disk().remove("/data/t-0/manifest"));
  b.restart(sim::Crash::kProcessKill);
  b.apply();
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(0));
  EXPECT_NE(b.disk().tree().find("-stray/"), std::string::npos);
  EXPECT_NE(b.disk().tree().find("/data/t-0/partition.metadata"), std::string::npos);
}

TEST(Assignment, a_directory_that_makes_room_is_gone_before_the_new_one_is_made) {
  for (const uint64_t seed : {30u, 31u, 32u, 33u, 34u, 35u, 36u, 37u}) {
    BrokerBench b(seed);
    b.host_topic("t", 20);  // no checkpoint knows them yet
    for (int p = 0; p < 20; ++p)
      ASSERT_TRUE(b.disk().remove("/data/t-" + std::to_string(p) + "/partition.metadata"));
    b.restart(sim::Crash::kProcessKill);
    b.apply();
    EXPECT_EQ(b.process().assignment().hosted(), 20u) << seed;
    EXPECT_TRUE(b.failures.empty()) << b.failures[0];
  }
}

// Otherwise a crash leaves two directories of one name.
TEST(Assignment, a_former_topics_log_is_renamed_before_another_log_directory_gets_its_name) {
  BrokerBench b(9);
  b.host_topic("t", 20);  // the renames run one at a time, the creations together
  b.remove_topic("t");
  b.add_topic("t", 20);
  b.log_dirs.emplace_back("/other");
  b.restart(sim::Crash::kProcessKill);
  int created = 0;
  b.disk().observe([&](sim::DiskCall call, const std::string& path) {
    if (call != sim::DiskCall::kCreateDirectory || !path.starts_with("/other/t-")) return;
    ++created;
    const std::string former = "/data" + path.substr(path.rfind('/'));
    EXPECT_FALSE(b.disk().after_power_loss(1, sim::Loss::kEverything)->exists(former).value()) << former;
  });
  b.apply();
  EXPECT_GT(created, 0);
  EXPECT_EQ(b.process().assignment().hosted(), 20u);
}

// ---- a full disk

TEST(Assignment, a_checkpoint_that_a_full_disk_refuses_is_written_the_next_time) {
  BrokerBench b(7);
  b.host_topic("t");
  produce(b, "t", 3);
  b.disk().inject({.path_part = "replication-offset-checkpoint", .error = io::IoError::Kind::kNoSpace});
  b.checkpoint();
  EXPECT_TRUE(b.failures.empty());
  EXPECT_EQ(b.checkpointed(kHighWatermark, "t"), std::nullopt);
  b.checkpoint();
  EXPECT_EQ(b.checkpointed(kHighWatermark, "t"), Offset(3));
  b.disk().inject({.path_part = "replication-offset-checkpoint"});
  produce(b, "t", 1);
  b.checkpoint();
  EXPECT_EQ(b.failures.size(), 1u) << "a broken disk doesn't heal";
}

TEST(Assignment, a_partition_that_a_full_disk_refuses_is_offline_until_there_is_room) {
  BrokerBench b(8);
  b.host_topic("before");
  b.disk().set_capacity(b.disk().used_bytes());
  b.host_topic("t", 2);
  EXPECT_TRUE(b.failures.empty());
  EXPECT_EQ(b.process().assignment().offline(), 2u);
  EXPECT_EQ(b.produce("t"), ErrorCode::kKafkaStorageError);
  b.world().run_for(30s);
  EXPECT_EQ(b.process().assignment().offline(), 2u);
  b.host_topic("gone");
  b.remove_topic("gone");
  b.apply();
  EXPECT_EQ(b.process().assignment().offline(), 2u);
  b.disk().set_capacity(int64_t{1} << 40);
  b.world().run_for(12s);
  EXPECT_EQ(b.process().assignment().offline(), 0u);
  EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
  EXPECT_TRUE(b.failures.empty());
}

}  // namespace
}  // namespace moldau
