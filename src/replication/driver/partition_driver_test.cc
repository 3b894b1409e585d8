#include "replication/partition/partition.h"

#include <gtest/gtest.h>

#include "replication/driver/testdata/broker_bench.h"
#include "replication/driver/testdata/test_fetcher.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::BrokerBench;

// What is answered at once, as where no other replica has to follow.
ports::DeleteAnswer deleted(Partition& partition, int64_t to) {
  const auto never = []() -> DeleteWaits::Done {
    ADD_FAILURE() << "it is answered later";
    return [](ports::DeleteAnswer) {};
  };
  return partition.role()
      .delete_records({partition.identity().id, Offset(to)}, never)
      .value_or(ports::DeleteAnswer{});
}

TEST(PartitionDriver, after_a_failed_sync_nobody_who_waits_for_one_is_acknowledged) {
  BrokerBench b(1);
  b.options.log.flush_messages = 1;
  b.host_topic("t");
  ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  b.disk().inject({.call = sim::DiskCall::kSync, .path_part = "/t-0/"});
  const auto first = b.begin_produce("t"), second = b.begin_produce("t");
  b.wait([&] { return first->has_value() && second->has_value(); });
  EXPECT_EQ(**first, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(**second, ErrorCode::kKafkaStorageError) << "its own sync was never tried";
  EXPECT_EQ(b.partition("t")->high_watermark(), Offset(1));
}

TEST(PartitionDriver, a_directory_that_stays_full_stays_online) {
  for (const bool others : {false, true}) {
    BrokerBench b(5);
    b.add_broker(BrokerId(2));
    b.host_topic("t", 1, test::kSelf, others ? BrokerId(2) : kNoBroker);
    ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
    b.disk().set_capacity(b.disk().used_bytes());
    while (b.produce("t") == ErrorCode::kNone) {
    }
    b.world().run_for(5s);
    EXPECT_NE(b.produce("t"), ErrorCode::kNone);
    EXPECT_TRUE(b.failures.empty()) << "it may be cleaned up";
    b.world().run_for(6s);
    EXPECT_NE(b.produce("t"), ErrorCode::kNone);
    b.world().run_for(1s);
    EXPECT_TRUE(b.failures.empty());
    b.disk().set_capacity(int64_t{1} << 40);
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
  }
}

TEST(PartitionDriver, a_directory_that_is_full_now_and_then_is_kept) {
  BrokerBench b(5);
  b.add_broker(BrokerId(2));
  b.host_topic("t", 1, test::kSelf, BrokerId(2));
  for (int i = 0; i < 3; ++i) {
    b.disk().set_capacity(b.disk().used_bytes());
    while (b.produce("t") == ErrorCode::kNone) {
    }
    b.disk().set_capacity(int64_t{1} << 40);
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
    b.world().run_for(11s);
  }
  EXPECT_TRUE(b.failures.empty());
}

// As after a flush that failed, was tried again, and succeeded before the records came again.
TEST(PartitionDriver, a_follower_that_is_given_what_it_has_says_where_it_is) {
  BrokerBench b(4);
  b.host_topic("t", 1, BrokerId(2));
  b.wait([&] { return b.partition("t") != nullptr; });
  BatchBuilder batch({});
  batch.add(1, std::nullopt, as_bytes(std::string_view("value")));
  const Buffer records = Buffer::copy_of(as_bytes(batch.build()));
  for (int i = 0; i < 2; ++i) {
    std::optional<PartitionFollower::Followed> outcome;
    b.node().post([&] {
      Partitions& all = b.process().partitions();
      all.lane(all.lane_of(b.id("t"))).lane().run([&] {
        b.partition("t")->follower().append_fetched(
            {LeaderEpoch(0), Offset(0), records, records, Offset(1), Offset(0)},
            [&](auto followed) { outcome = followed; });
      });
    });
    b.wait([&] { return outcome.has_value(); });
    EXPECT_EQ(outcome->error, ErrorCode::kNone) << i;
    EXPECT_EQ(outcome->position.end, Offset(1)) << i;
  }
}

TEST(PartitionDriver, a_follower_that_ends_where_the_leader_starts_inside_a_batch_starts_again) {
  BrokerBench b(4);
  b.host_topic("t", 1, BrokerId(2));
  b.wait([&] { return b.partition("t") != nullptr; });
  // The leader returns a batch of two records; `offset` is also its log start.
  const auto log_end_after = [&](Offset offset, Offset base_offset) {
    BatchOptions options;
    options.base_offset = base_offset;
    BatchBuilder batch(options);
    for (int i = 0; i < 2; ++i) batch.add(1, std::nullopt, as_bytes(std::string_view("value")));
    const Buffer records = Buffer::copy_of(as_bytes(batch.build()));
    PartitionFollower::Followed outcome;
    b.on_partition("t", [&](Partition& partition, io::Task done) {
      partition.follower().append_fetched(
          {LeaderEpoch(0), offset, records, records, offset, offset},
          [&, done = std::move(done)](PartitionFollower::Followed followed) mutable {
            outcome = followed;
            done();
          });
    });
    EXPECT_EQ(outcome.error, ErrorCode::kNone);
    return outcome.position.end;
  };
  EXPECT_EQ(log_end_after(Offset(0), Offset(0)), Offset(2));
  EXPECT_EQ(log_end_after(Offset(2), Offset(1)), Offset(3));
}

TEST(PartitionDriver, AfterARollbackOnlyAGapOfCompactionSetsALogAside) {
  for (const auto& [compacted, committed] : {std::pair(false, 9), {true, 9}, {true, 1}}) {
    const Offset high_watermark(committed);
    const bool starts_over = compacted && committed > 1;
    BrokerBench b(4);
    b.options.log.cleanup_compact = compacted;
    b.host_topic("t", 1, BrokerId(2));
    b.wait([&] { return b.partition("t") != nullptr; });
    for (const int32_t history : {0, 1}) {
      BatchBuilder batch({Offset(5 * history), LeaderEpoch(0)});
      batch.add(1, std::nullopt, std::nullopt);
      const Buffer records = Buffer::copy_of(as_bytes(batch.build()));
      b.on_partition("t", [&](Partition& partition, io::Task done) {
        partition.role().compaction().continuity().observe({LeaderEpoch(history * kEpochsPerHistory)});
        partition.follower().append_fetched(
            {LeaderEpoch(0), partition.log().log_end(), records, records, high_watermark, Offset(0)},
            [done = std::move(done)](const auto& /*followed*/) mutable { done(); });
      });
    }
    const Log& log = b.partition("t")->log();
    EXPECT_EQ(log.log_end(), Offset(starts_over ? 0 : 6));
    EXPECT_EQ(std::ranges::any_of(b.disk().files_below(log.directory()),
                                  [](const std::string& path) { return path.ends_with(".batches"); }),
              starts_over);
  }
}

TEST(PartitionDriver, AFollowerWithOnlyRemoteRecordsDoesNotStartOver) {
  BrokerBench b(4);
  b.host_topic("t", 1, BrokerId(2));
  b.wait([&] {  // until the start has stored the replica's status
    const auto partition = b.partition("t");
    return partition &&
           partition->log().parts().durable.damage_version == partition->log().damage().version() &&
           partition->log().works_outstanding() == 0;
  });
  BatchBuilder after_gap({.base_offset = Offset(7)});
  after_gap.add(1, std::nullopt, std::nullopt);
  b.on_partition("t", [&](Partition& partition, io::Task done) {
    partition.log().detach();
    EXPECT_TRUE(partition.log().restart({Offset(5), Offset(0), {}}, 0));
    EXPECT_TRUE(partition.log().is_remote(Offset(0)));
    CoordinatedCompaction& compaction = partition.role().compaction();
    partition.log().damage().lower_status(LogStatus::kUnverified);
    EXPECT_FALSE(compaction.must_start_over(partition.log(), as_bytes(after_gap.build()),
                                            {Offset(9), LeaderEpoch(3)}));
    done();
  });
}

TEST(PartitionDriver, FollowerDropsUncommittedShareStateBelowTheLeadersLogStart) {
  const std::string topic = "__share_group_state";
  BrokerBench b(4);
  b.host_topic(topic, 1, BrokerId(2));
  b.wait([&] { return b.partition(topic) != nullptr; });
  const auto fetch = [&](Offset leader_start, Offset high_watermark) {
    BatchBuilder batch({.base_offset = leader_start});
    batch.add(1, std::nullopt, as_bytes(topic));
    const Buffer records = Buffer::copy_of(as_bytes(batch.build()));
    b.on_partition(topic, [&](Partition& partition, io::Task done) {
      partition.follower().append_fetched(
          {LeaderEpoch(0), leader_start, records, records, high_watermark, leader_start},
          [done = std::move(done)](const auto& /*followed*/) mutable { done(); });
    });
  };
  fetch(Offset(0), Offset(0));
  ASSERT_EQ(b.partition(topic)->log().log_end(), Offset(1));
  fetch(Offset(1), Offset(9));
  EXPECT_EQ(b.partition(topic)->log().log_start(), Offset(1));
}

TEST(PartitionDriver, what_is_cut_while_it_waits_for_its_flush_is_not_acknowledged) {
  BrokerBench b(1, 1);
  b.options.log.flush_messages = 1;
  b.host_topic("t");
  ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  b.node().speed() = {.hanging_percent = 100, .hanging_until = b.world().now() + 5s};
  const auto partition = b.partition("t");
  b.begin_produce("t");
  const auto behind = b.begin_produce("t");  // waits for the flush after the one that hangs
  b.wait([&] { return partition->log().log_end() == Offset(3); });
  b.node().post([&] {
    partition->follow(LeaderEpoch(1), BrokerId(2), Offset(1));
    partition->follower().truncate_diverging(LeaderEpoch(1), {LeaderEpoch(0), Offset(1)}, [](auto) {});
    partition->when_back([&] {
      partition->lead({LeaderEpoch(2), PartitionEpoch(2), {test::kSelf}, {test::kSelf}}, Offset(1));
    });
  });
  b.world().run_for(6s);
  ASSERT_TRUE(partition->leads());
  EXPECT_EQ(*behind, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(partition->high_watermark(), Offset(1));
}

TEST(PartitionDriver, what_waits_for_its_flush_does_not_count_in_later_epochs_either) {
  for (const bool leads : {false, true}) {
    BrokerBench b(1, 1);
    b.options.log.flush_messages = 1;
    b.host_topic("t");
    ASSERT_EQ(b.produce("t"), ErrorCode::kNone);  // opens the segment
    b.node().speed() = {.hanging_percent = 100, .hanging_until = b.world().now() + 5s};
    const auto partition = b.partition("t");
    b.begin_produce("t");
    b.wait([&] { return partition->log().log_end() == Offset(2); });
    Offset told(1);
    b.node().post([&] {
      partition->follow(LeaderEpoch(1), BrokerId(2), Offset(1));
      EXPECT_FALSE(Follower(LeaderEpoch(1), partition->follower().position()).ready(b.world().now()));
      partition->follower().durable_position(LeaderEpoch(1), [&](auto f) { told = f.position.end; });
      if (leads)
        partition->lead({LeaderEpoch(2), PartitionEpoch(2), {test::kSelf}, {test::kSelf}}, Offset(1));
    });
    b.world().run_for(4s);
    EXPECT_EQ(leads ? partition->high_watermark() : told, Offset(1));
    b.world().run_for(2s);
    EXPECT_EQ(leads ? partition->high_watermark() : told, Offset(2));
  }
}

TEST(PartitionDriver, what_a_failed_flush_has_left_counts_once_there_is_room) {
  for (const int flush_messages : {1, 0})  // the metadata log may hold what no request could set
    for (const bool leads : {true, false}) {
      BrokerBench b(1, 1);
      b.options.log.flush_messages = flush_messages;
      b.options.log.flush_ms = 3'600'000;
      b.host_topic("t");
      b.disk().inject({.path_part = "leader-epoch-checkpoint",
                       .times = sim::kSticky,
                       .error = io::IoError::Kind::kNoSpace});
      ASSERT_EQ(b.produce("t"), ErrorCode::kKafkaStorageError);
      const auto partition = b.partition("t");
      Offset told(0);
      b.node().post([&] {
        if (leads) return;
        partition->follow(LeaderEpoch(1), BrokerId(2), Offset(0));
        partition->follower().durable_position(LeaderEpoch(1), [&](auto f) { told = f.position.end; });
      });
      b.world().run_for(3s);
      EXPECT_EQ(leads ? partition->high_watermark() : told, Offset(0));
      b.disk().clear_faults();
      b.world().run_for(2s);
      ASSERT_EQ(leads ? partition->high_watermark() : told, Offset(1));
    }
}

TEST(PartitionDriver, a_new_replica_reports_its_end_only_after_a_flush_that_succeeded) {
  BrokerBench b(4);
  b.host_topic("t", 1, BrokerId(2));
  b.wait([&] { return b.partition("t") != nullptr; });
  BatchBuilder batch({});
  batch.add(1, std::nullopt, as_bytes(std::string_view("value")));
  const Buffer records = Buffer::copy_of(as_bytes(batch.build()));
  const auto fetch = [&] {
    ErrorCode error = ErrorCode::kUnknownServerError;
    b.on_partition("t", [&](Partition& partition, io::Task done) {
      partition.role().compaction().continuity().observe({.adding = true});
      partition.follower().append_fetched({LeaderEpoch(0), Offset(0), records, records, Offset(1), Offset(0)},
                                          [&, done = std::move(done)](const auto& followed) mutable {
                                            error = followed.error;
                                            done();
                                          });
    });
    return error;
  };
  b.disk().inject({.call = sim::DiskCall::kSyncDir,
                   .path_part = "/t-0",
                   .times = sim::kSticky,
                   .error = io::IoError::Kind::kTooMany});
  ASSERT_EQ(fetch(), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(fetch(), ErrorCode::kKafkaStorageError);
  std::optional<Offset> told;  // as to a new leader
  b.node().post([&] {
    b.partition("t")->follower().durable_position(LeaderEpoch(0), [&](auto f) { told = f.position.end; });
  });
  b.world().run_for(3s);
  EXPECT_FALSE(told);
  b.disk().clear_faults();
  EXPECT_EQ(fetch(), ErrorCode::kNone);
  EXPECT_EQ(told, Offset(1));
  EXPECT_EQ(b.partition("t")->log().synced_end(), Offset(1));
}

TEST(PartitionDriver, a_checkpoint_with_nothing_new_waits_for_the_one_under_way) {
  BrokerBench b(1, 1);
  b.host_topic("t");
  ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  b.node().speed() = {.hanging_percent = 100, .hanging_until = b.world().now() + kStalledAfter / 2};
  b.node().post([&] { b.process().assignment().checkpoint([] {}); });
  b.checkpoint();
  EXPECT_EQ(b.checkpointed(CheckpointKind::kHighWatermark, "t"), Offset(1));
}

TEST(PartitionDriver, flush_ms_makes_records_durable_in_time) {
  BrokerBench b(2);
  b.options.log.flush_ms = 500;
  b.host_topic("t");
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
    EXPECT_GT(b.partition("t")->log().unflushed(), 0);
    b.world().run_for(600ms);
    EXPECT_EQ(b.partition("t")->log().unflushed(), 0);
  }
}

TEST(PartitionDriver, a_flush_that_a_full_disk_has_stopped_is_tried_again) {
  BrokerBench b(3);
  b.options.log.segment_bytes = 200;
  b.options.log.index_interval_bytes = 1;
  b.host_topic("t");
  b.disk().inject({.call = sim::DiskCall::kOpen,
                   .path_part = "/t-0/00000000000000000000.timeindex",
                   .error = io::IoError::Kind::kNoSpace});
  while (b.partition("t")->log().segment_count() == 1) ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  b.world().run_for(500ms);
  EXPECT_TRUE(b.partition("t")->log().flush_due());
  b.world().run_for(2s);
  EXPECT_FALSE(b.partition("t")->log().flush_due());
  EXPECT_GE(b.partition("t")->log().recovery_point(), b.partition("t")->log().active_base());
}

TEST(PartitionDriver, idle_producers_are_forgotten_while_the_broker_runs) {
  BrokerBench b(4);
  b.options.log.producer_id_expiration_ms = 5000;
  b.host_topic("t");
  PartitionLane& lane = b.process().partitions().lane(b.process().partitions().lane_of(b.id("t")));
  lane.lane().post([&] { lane.start_upkeep(1s); });
  ASSERT_EQ(b.produce("t", ProducerId(9)), ErrorCode::kNone);
  b.world().run_for(3s);
  EXPECT_EQ(b.partition("t")->log().producers().size(), 1u);
  b.world().run_for(4s);
  EXPECT_EQ(b.partition("t")->log().producers().size(), 0u);
}

TEST(PartitionDriver, each_rise_of_the_high_watermark_wakes_a_consumer) {
  BrokerBench b(6);
  b.add_broker(BrokerId(2));
  b.host_topic("t", 1, test::kSelf, BrokerId(2));
  const auto fetch = [&](int64_t offset, std::optional<ports::FetchingReplica> replica) {
    auto request = std::make_shared<ports::FetchRequest>();
    request->parts.push_back({b.id("t"), Offset(offset), 1000});
    request->replica = replica;
    request->max_bytes = 1000;
    request->min_bytes = 20;
    request->max_wait = 5s;
    auto answered = std::make_shared<bool>(false);
    b.node().post([&b, request, answered] {
      std::make_shared<test::TestFetcher>(b.process().partitions(), b.process().lane())
          ->fetch(*request, [answered](auto) { *answered = true; });
    });
    b.world().run_for(200ms);
    return answered;
  };
  for (int i = 0; i < 3; ++i) b.begin_produce("t");
  b.world().run_for(200ms);
  for (int64_t offset = 0; offset < 3; ++offset) {
    const auto consumed = fetch(offset, std::nullopt);
    EXPECT_FALSE(*consumed) << offset;
    fetch(offset + 1, ports::FetchingReplica{BrokerId(2)});
    EXPECT_TRUE(*consumed) << offset;
  }
}

TEST(PartitionDriver, a_read_below_the_local_start_gets_a_retriable_error) {
  BrokerBench b(5);
  b.options.log.segment_bytes = 200;  // two batches
  b.options.log.retention_bytes = 1;
  b.host_topic("t");
  b.produce_many("t", 5);
  b.world().run_for(1s);
  const ports::FetchRequest request{.parts = {{b.id("t"), Offset(1), 1000}}};
  b.on_partition("t", [&](Partition& p, io::Task done) {
    p.log().update_options({.retention_bytes = 1, .tiering = Tiering::kUploading});
    auto scan = p.log().prepare_retention(0, Offset(2), Log::Unflushed::kKeep, {.end = Offset(2)});
    scan->run();
    EXPECT_TRUE(p.log().complete_removal(**p.log().complete_retention(std::move(scan), 0)));
    EXPECT_TRUE(p.reader().read(request, request.parts[0], {}).not_here);
    LaterCallback<ports::OffsetAnswer> never(nullptr);
    EXPECT_EQ(p.reader().find_offset({.timestamp = ports::kEarliest}, never)->offset, Offset(0));
    EXPECT_EQ(p.reader().find_offset({.timestamp = ports::kEarliestLocal}, never)->offset, Offset(2));
    EXPECT_EQ(p.reader().find_offset({.timestamp = 1}, never)->error, ErrorCode::kReplicaNotAvailable);
    done();
  });
  std::optional<ErrorCode> error;
  b.node().post([&] {
    std::make_shared<test::TestFetcher>(b.process().partitions(), b.process().lane())
        ->fetch(request, [&](auto fetched) { error = fetched.at(0).outcome.error; });
  });
  b.wait([&] { return error.has_value(); });
  EXPECT_EQ(error, ErrorCode::kReplicaNotAvailable);
}

TEST(PartitionDriver, records_are_deleted_from_the_start_up_to_the_high_watermark) {
  BrokerBench b(5);
  b.host_topic("t");
  for (int i = 0; i < 3; ++i) ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  const auto partition = b.partition("t");
  EXPECT_EQ(deleted(*partition, 2).low_watermark, Offset(2));
  EXPECT_EQ(deleted(*partition, 1).low_watermark, Offset(2));
  EXPECT_EQ(deleted(*partition, 4).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(deleted(*partition, -2).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(deleted(*partition, -1).low_watermark, Offset(3));
  TopicOptions compacted = b.options;
  compacted.log.cleanup_delete = false;
  compacted.log.cleanup_compact = true;
  partition->set_options(compacted);
  EXPECT_EQ(deleted(*partition, 3).error, ErrorCode::kPolicyViolation);
}

}  // namespace
}  // namespace moldau
