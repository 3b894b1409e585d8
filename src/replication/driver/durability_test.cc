// Sequences of faults that could lose acknowledged records, or bring deleted ones back.
#include <gtest/gtest.h>

#include "replication/driver/testdata/broker_bench.h"
#include "replication/logs/checkpoint_schedule.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using sim::Crash;
using test::BrokerBench;

void refuse_checkpoints(BrokerBench& b) {
  b.disk().inject(
      {.path_part = "offset-checkpoint", .times = sim::kSticky, .error = io::IoError::Kind::kNoSpace});
}

void truncate_and_lead(BrokerBench& b, Offset to) {
  b.on_partition("t", [to](Partition& p, io::Task done) {
    p.follow(LeaderEpoch(1), BrokerId(2), to);
    p.follower().truncate_diverging(LeaderEpoch(1), {LeaderEpoch(0), to}, [](auto) {});
    p.when_back([&p, to, done = std::move(done)]() mutable {
      p.lead({LeaderEpoch(2), PartitionEpoch(2), {test::kSelf}, {test::kSelf}}, to);
      done();
    });
  });
}

// Ten flushed records that the checkpoints know of.
void fill_and_checkpoint(BrokerBench& b) {
  b.host_topic("t");
  b.produce_many("t", 10);
  b.on_partition("t", [](Partition& p, io::Task done) {
    p.flush([done = std::move(done)](const Status&) mutable { done(); });
  });
  b.checkpoint();
  ASSERT_EQ(b.checkpointed(CheckpointKind::kRecoveryPoint, "t"), Offset(10));
}

TEST(Durability, a_truncated_log_takes_no_records_until_its_checkpoint_is_written) {
  BrokerBench b(1);
  fill_and_checkpoint(b);
  refuse_checkpoints(b);
  truncate_and_lead(b, Offset(4));
  EXPECT_EQ(b.produce("t"), ErrorCode::kKafkaStorageError);
  b.disk().clear_faults();
  b.world().run_for(2s);
  EXPECT_LE(b.checkpointed(CheckpointKind::kRecoveryPoint, "t"), Offset(4));
  EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
  EXPECT_TRUE(b.failures.empty());
}

TEST(Durability, a_kill_between_a_truncation_and_its_checkpoint_is_made_up_for_before_the_next_append) {
  BrokerBench b(2);
  fill_and_checkpoint(b);
  refuse_checkpoints(b);
  truncate_and_lead(b, Offset(4));
  b.disk().clear_faults();
  b.add_broker(test::kSelf);
  b.restart(Crash::kProcessKill);
  b.apply();
  EXPECT_LE(b.checkpointed(CheckpointKind::kRecoveryPoint, "t"), Offset(4));
  EXPECT_LE(b.checkpointed(CheckpointKind::kHighWatermark, "t"), Offset(4));
  EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
}

TEST(Durability, a_lost_log_is_known_at_every_start_until_the_controller_has_unfenced_the_broker) {
  for (const bool gone : {true, false}) {
    BrokerBench b(3);
    if (gone) {  // without a flush: only the high watermark tells
      b.host_topic("t");
      b.produce_many("t", 10);
      b.checkpoint();
      ASSERT_TRUE(b.disk().remove_all("/data/t-0"));
    } else {
      fill_and_checkpoint(b);
      ASSERT_TRUE(b.disk().open("/data/t-0/00000000000000000000.log", io::OpenMode::kTruncate));
    }
    b.add_replica("t", BrokerId(2), !gone);  // the only member would keep its offsets as a damaged range
    b.add_broker(test::kSelf, true);
    for (int start = 0; start < 4; ++start) {
      b.restart(Crash::kProcessKill);
      b.apply();
      EXPECT_EQ(b.process().assignment().verdicts().unreported().size(), 1u) << gone << ", start " << start;
      EXPECT_EQ(b.produce("t"), ErrorCode::kKafkaStorageError);
      if (start == 1) b.checkpoint();
      if (start == 2) b.close();
    }
    b.add_broker(test::kSelf, false);
    b.apply();
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
    b.close();
    b.add_broker(test::kSelf, true);
    b.restart(Crash::kProcessKill);
    b.apply();
    EXPECT_TRUE(b.process().assignment().verdicts().unreported().empty());
  }
}

TEST(Durability, a_last_batch_with_an_epoch_that_never_began_is_set_aside) {
  BrokerBench b(3);
  b.host_topic("t");
  b.produce_many("t", 4);
  const int64_t last_batch = b.partition("t")->log().size() / 4 * 3;
  b.add_replica("t", BrokerId(2));
  b.change_topic("t", BrokerId(2));
  b.disk().flip_bit("/data/t-0/00000000000000000000.log", last_batch + 13, 0);
  b.restart(Crash::kProcessKill);
  b.apply();
  const Log& log = b.partition("t")->log();
  EXPECT_EQ(log.leader_epochs().latest()->epoch, LeaderEpoch(0));
  EXPECT_TRUE(log.log_end() == Offset(3) || log.damage().contains(Offset(3)));
}

TEST(Durability, a_leader_does_not_deny_an_epoch_that_damage_may_hide) {
  BrokerBench b(3);
  b.host_topic("t");
  for (int epoch = 0; epoch < 3; ++epoch) {
    b.produce_many("t", 2);
    b.change_topic("t");
    b.apply();
  }
  const int64_t batch_bytes = b.partition("t")->log().size() / 6;
  b.close();
  for (const std::string file :
       {"manifest", "leader-epoch-checkpoint"})  // so the epochs are rebuilt from the batches
    ASSERT_TRUE(b.disk().remove("/data/t-0/" + file));
  for (const int batch : {2, 3})
    b.disk().flip_bit("/data/t-0/00000000000000000000.log", (batch * batch_bytes) + 30, 0);
  b.add_replica("t", BrokerId(2));
  b.restart(Crash::kProcessKill);
  b.apply();
  const auto ask = [&](int epoch) {
    return b.partition("t")->reader().end_offset_for_epoch({.epoch = LeaderEpoch(epoch)});
  };
  EXPECT_EQ(ask(1).error, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(ask(2).end_offset, Offset(6));
}

TEST(Durability, a_stop_before_the_first_image_keeps_the_evidence_of_a_lost_log) {
  BrokerBench b(3);
  fill_and_checkpoint(b);
  ASSERT_TRUE(b.disk().remove_all("/data/t-0"));
  b.add_replica("t", BrokerId(2));
  b.add_broker(test::kSelf, true);
  b.restart(Crash::kProcessKill);
  b.close();
  b.restart(Crash::kProcessKill);
  b.apply();
  EXPECT_EQ(b.process().assignment().verdicts().unreported().size(), 1u);
}

TEST(Durability, a_synced_replica_reports_only_a_log_end_that_survives_a_power_loss) {
  for (const std::string_view refused : {"nothing", "leader-epoch-checkpoint"}) {
    SCOPED_TRACE(refused);
    BrokerBench b(4);
    b.host_topic("t", 1, test::kSelf, BrokerId(2));
    b.produce_many("t", 10);
    b.options.log.flush_messages = 1;  // as if the kill came between the appends and their sync
    b.change_topic("t", kNoBroker);
    b.restart(Crash::kProcessKill);
    b.disk().inject({.path_part = std::string(refused) + ".tmp",
                     .times = sim::kSticky,
                     .error = io::IoError::Kind::kNoSpace});
    b.begin_apply();
    LogEndReporter& reports = b.process().assignment().roles().log_ends();
    b.wait([&] { return reports.has_unsent(); });
    EXPECT_EQ(reports.take().at(0).log_end, 10);
    const std::string segment = "/data/t-0/00000000000000000000.log";
    EXPECT_EQ(b.disk().after_power_loss(1, sim::Loss::kEverything)->status(segment)->size,
              b.partition("t")->log().size());
  }
}

TEST(Durability, deleted_records_stay_deleted_after_a_crash) {
  for (const Crash how : {Crash::kProcessKill, Crash::kPowerLoss}) {
    BrokerBench b(4);
    fill_and_checkpoint(b);
    const ports::DeleteAnswer answer = b.delete_records("t", Offset(7));
    ASSERT_EQ(answer.error, ErrorCode::kNone);
    EXPECT_EQ(answer.low_watermark, Offset(7));
    b.restart(how);
    b.apply();
    EXPECT_EQ(b.partition("t")->log().log_start(), Offset(7));
  }
}

TEST(Durability, delete_records_is_not_acknowledged_without_its_checkpoint) {
  BrokerBench b(5);
  fill_and_checkpoint(b);
  refuse_checkpoints(b);
  EXPECT_EQ(b.delete_records("t", Offset(7)).error, ErrorCode::kRequestTimedOut);
  b.disk().clear_faults();
  EXPECT_EQ(b.delete_records("t", Offset(7)).error, ErrorCode::kNone);
}

TEST(Durability, a_follower_reports_a_log_start_offset_when_it_is_in_the_checkpoint) {
  BrokerBench b(6);
  fill_and_checkpoint(b);
  b.on_partition("t", [&](Partition& p, io::Task done) {
    p.follow(LeaderEpoch(1), BrokerId(2), Offset(10));
    p.follower().append_fetched({LeaderEpoch(1), Offset(10), {}, {}, Offset(10), Offset(7)},
                                [](auto followed) {
                                  EXPECT_TRUE(followed.log_start_pending);
                                  EXPECT_EQ(followed.position.start, Offset(0));
                                });
    p.follower().checkpointed_position(
        LeaderEpoch(1), [&, done = std::move(done)](PartitionFollower::Followed followed) mutable {
          EXPECT_EQ(followed.error, ErrorCode::kNone);
          EXPECT_EQ(followed.position.start, Offset(7));
          EXPECT_EQ(b.checkpointed(CheckpointKind::kLogStart, "t"), Offset(7));
          done();
        });
  });
}

TEST(Durability, with_flush_messages_a_leader_on_a_full_disk_shows_what_it_has_recovered) {
  BrokerBench b(7);
  b.options.log.flush_messages = 1;
  b.options.log.index_interval_bytes = 1;
  b.host_topic("t");
  b.produce_many("t", 5);
  b.change_topic("t");
  for (const char* file : {"leader-epoch-checkpoint", "index"})
    b.disk().inject({.call = sim::DiskCall::kWrite,
                     .path_part = file,
                     .times = sim::kSticky,
                     .error = io::IoError::Kind::kNoSpace});
  b.restart(Crash::kProcessKill);
  b.apply();
  b.world().run_for(500ms);
  ASSERT_TRUE(b.failures.empty()) << b.failures[0];
  EXPECT_EQ(b.partition("t")->high_watermark(), Offset(5));
}

TEST(Durability, a_lower_flush_ms_applies_to_records_that_wait) {
  BrokerBench b(8);
  b.options.log.flush_ms = 3'600'000;
  b.host_topic("t");
  b.produce_many("t", 1);
  b.options.log.flush_ms = 0;
  b.on_partition("t", [&](Partition& p, io::Task done) { p.set_options(b.options), done(); });
  b.world().run_for(1s);
  EXPECT_EQ(b.partition("t")->log().unflushed(), 0);
}

struct Scheduled {
  explicit Scheduled(const CheckpointIntervals& intervals)
      : schedule(b.process().lane(), b.process().partitions(), b.process().assignment().checkpoints(),
                 intervals) {
    b.host_topic("t");
    b.node().post([this] { schedule.start(); });
    b.world().run_for(1s);
    b.produce_many("t", 3);
  }
  BrokerBench b{9};
  CheckpointSchedule schedule;
};

TEST(CheckpointSchedule, writes_high_watermarks_every_five_seconds_and_nothing_when_idle) {
  Scheduled s({});
  s.b.world().run_for(5s);
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kHighWatermark, "t"), Offset(3));
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kRecoveryPoint, "t"), std::nullopt);
  s.b.world().run_for(60s);
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kRecoveryPoint, "t"), Offset(0));
  const int64_t calls = s.b.disk().calls();
  s.b.world().run_for(600s);
  EXPECT_EQ(s.b.disk().calls(), calls);
}

TEST(CheckpointSchedule, high_watermarks_follow_appends_new_topics_and_failed_writes) {
  Scheduled s({.initial_delay_ms = INT64_MAX, .recovery_point_ms = INT64_MAX, .log_start_ms = INT64_MAX});
  const auto produce_and_wait = [&](const std::string& topic) {
    s.b.produce_many(topic, 1);
    s.b.world().run_for(7s);
    return s.b.checkpointed(CheckpointKind::kHighWatermark, topic);
  };
  EXPECT_EQ(produce_and_wait("t"), Offset(4));
  EXPECT_EQ(produce_and_wait("t"), Offset(5));
  s.b.add_topic("u");
  s.b.apply();
  EXPECT_EQ(produce_and_wait("t"), Offset(6));
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kHighWatermark, "u"), Offset(0));
  s.b.disk().inject({.path_part = "replication-offset-checkpoint", .error = io::IoError::Kind::kNoSpace});
  EXPECT_EQ(produce_and_wait("u"), Offset(1));
  EXPECT_EQ(produce_and_wait("u"), Offset(2));
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kHighWatermark, "t"), Offset(6));
  s.b.remove_topic("t");
  s.b.apply();
  EXPECT_EQ(produce_and_wait("u"), Offset(3));
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kHighWatermark, "t"), std::nullopt);
}

TEST(CheckpointSchedule, each_file_has_its_own_interval) {
  Scheduled s({.log_start_ms = 0, .high_watermark_ms = INT64_MAX});
  s.b.on_partition("t", [](Partition& p, io::Task done) {
    EXPECT_TRUE(p.log().advance_log_start(Offset(2), Offset(3), "a test"));
    done();
  });
  s.b.world().run_for(1s);
  EXPECT_EQ(s.b.checkpointed(CheckpointKind::kLogStart, "t"), Offset(2));
  s.b.world().run_for(70s);
  EXPECT_NE(s.b.checkpointed(CheckpointKind::kHighWatermark, "t"), Offset(3));
}

}  // namespace
}  // namespace moldau
