// Retention and deletion on a full disk, and every kind of log maintenance without file descriptors.
#include <gtest/gtest.h>

#include "replication/driver/testdata/broker_bench.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::BrokerBench;

void fill_the_disk(BrokerBench& b, int32_t segment_bytes) {
  b.options.log.segment_bytes = segment_bytes;
  b.options.log.index_interval_bytes = 100;
  b.host_topic("t");
  b.disk().set_capacity(b.disk().used_bytes() + 60'000);  // the small files alone take ten blocks
  while (b.produce("t") == ErrorCode::kNone) {
  }
}

TEST(FullDisk, removed_batches_go_early_only_if_another_replica_is_in_sync) {
  for (const bool others : {false, true}) {
    BrokerBench b(5);
    b.add_broker(BrokerId(2));
    b.host_topic("t", 1, test::kSelf, others ? BrokerId(2) : kNoBroker);
    const std::string file = b.partition("t")->log().directory() + "/removed-1-0-whole.batches";
    ASSERT_TRUE(b.disk().replace(file, as_bytes(std::string(5000, 'x'))));
    b.disk().set_capacity(b.disk().used_bytes());
    ASSERT_NE(b.produce("t"), ErrorCode::kNone);
    b.world().run_for(1s);
    EXPECT_EQ(*b.disk().exists(file), !others);
  }
}

TEST(FullDisk, an_idle_followers_removed_batches_give_way_to_another_topic) {
  BrokerBench b(5);
  b.add_broker(BrokerId(2));
  b.host_topic("t");
  b.host_topic("idle", 1, BrokerId(2));
  b.wait([&] { return b.partition("idle") != nullptr; });
  const std::string file = b.partition("idle")->log().directory() + "/removed-1-0-whole.batches";
  ASSERT_TRUE(b.disk().replace(file, as_bytes(std::string(5000, 'x'))));
  b.disk().set_capacity(b.disk().used_bytes());
  ASSERT_NE(b.produce("t"), ErrorCode::kNone);
  b.world().run_for(1s);
  EXPECT_FALSE(*b.disk().exists(file));
}

TEST(FullDisk, retention_frees_it) {
  for (const int32_t segment_bytes : {1 << 20, 9000}) {
    BrokerBench b(1);
    b.options.log.retention_ms = 60'000;
    b.options.log.file_delete_delay_ms = INT64_MAX;
    fill_the_disk(b, segment_bytes);
    b.world().run_for(61s);
    b.retain("t");
    b.world().run_for(2s);
    EXPECT_EQ(b.partition("t")->log().size(), 0) << segment_bytes;
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone) << segment_bytes;
    const Offset end = b.partition("t")->log().log_end();
    b.restart(sim::Crash::kProcessKill);
    b.apply();
    EXPECT_EQ(b.partition("t")->log().log_end(), end);
    EXPECT_TRUE(b.failures.empty());
  }
}

TEST(FullDisk, retention_frees_it_after_a_crash) {
  BrokerBench b(2);
  b.options.log.retention_ms = 60'000;
  fill_the_disk(b, 1 << 20);
  b.restart(sim::Crash::kProcessKill);
  b.apply();
  ASSERT_TRUE(b.failures.empty()) << b.failures[0];
  b.world().run_for(61s);
  b.retain("t");
  b.world().run_for(2s);
  EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
}

TEST(FullDisk, the_directory_of_a_log_that_is_created_later_is_reported) {
  BrokerBench b(1);
  b.apply();
  b.disk().set_capacity(b.disk().used_bytes());
  b.host_topic("t");
  ASSERT_EQ(b.process().assignment().offline(), 1u);
  b.disk().set_capacity(1 << 30);
  b.wait([&] { return b.process().assignment().hosted() == 1; });
  EXPECT_EQ(b.process().reported, std::vector{b.id("t")});
}

TEST(FullDisk, delete_records_frees_it) {
  for (const int32_t segment_bytes : {1 << 20, 9000}) {
    BrokerBench b(3);
    fill_the_disk(b, segment_bytes);
    EXPECT_EQ(b.delete_records("t", Offset(-1)).error, ErrorCode::kNone) << segment_bytes;
    b.world().run_for(100ms);
    EXPECT_EQ(b.produce("t"), ErrorCode::kNone) << segment_bytes;
  }
}

TEST(FullDisk, deleting_a_topic_frees_it) {
  for (const bool may_rename : {true, false}) {
    BrokerBench b(4);
    fill_the_disk(b, 9000);
    if (!may_rename)
      b.disk().inject(
          {.call = sim::DiskCall::kRename, .times = sim::kSticky, .error = io::IoError::Kind::kNoSpace});
    b.remove_topic("t");
    b.apply();
    b.world().run_for(1s);
    EXPECT_EQ(b.disk().tree().find("/t-0"), std::string::npos) << b.disk().tree();
    EXPECT_TRUE(b.failures.empty());
  }
}

TEST(Retention, one_check_removes_any_number_of_segments) {
  BrokerBench b(5, 1);
  b.options.log.segment_bytes = 100;
  b.options.log.retention_bytes = 0;
  b.options.log.file_delete_delay_ms = 0;
  b.host_topic("t");
  b.produce_many("t", 1100);
  ASSERT_EQ(b.partition("t")->log().segment_count(), 1100);
  b.retain("t");
  b.world().run_for(1s);
  EXPECT_EQ(b.partition("t")->log().log_start(), Offset(1100));
  EXPECT_LT(b.disk().list("/data/t-0")->size(), 8u) << b.disk().tree();
}

// From the n-th call that needs a descriptor on there are none for three seconds, for every n.
TEST(NoDescriptors, at_any_moment_nothing_goes_offline_and_everything_is_done_later) {
  for (int64_t n = 0;; ++n) {
    SCOPED_TRACE("from call " + std::to_string(n));
    BrokerBench b(6);
    b.options.log.segment_bytes = 200;
    b.options.log.retention_bytes = 200;
    b.options.log.file_delete_delay_ms = 0;
    int64_t left = n;
    bool counting = true;
    b.disk().observe([&](sim::DiskCall call, const std::string&) {
      using enum sim::DiskCall;
      if (!counting || (call != kOpen && call != kList && call != kSyncDir) || left-- != 0) return;
      b.disk().set_out_of_descriptors("");
      b.world().after(3s, [&] { b.disk().set_out_of_descriptors(std::nullopt); });
    });
    const auto produce_one = [&] {
      for (int tries = 0; b.produce("t") != ErrorCode::kNone; ++tries) {
        ASSERT_LT(tries, 10);
        b.world().run_for(1s);
      }
    };
    b.host_topic("t");
    for (int i = 0; i < 9; ++i) ASSERT_NO_FATAL_FAILURE(produce_one());
    b.retain("t");
    b.checkpoint();
    b.world().run_for(5s);
    ASSERT_TRUE(b.failures.empty()) << b.failures[0];
    ASSERT_GE(b.partition("t")->log().log_start(), Offset(4));
    ASSERT_EQ(b.disk().tree().find("00000000000000000000.log"), std::string::npos);
    b.on_partition("t", [](Partition& p, io::Task done) {
      p.follow(LeaderEpoch(1), BrokerId(2), Offset(7));
      p.follower().truncate_diverging(LeaderEpoch(1), {LeaderEpoch(0), Offset(7)}, [](auto) {});
      p.when_back(std::move(done));
    });
    b.world().run_for(5s);
    ASSERT_TRUE(b.failures.empty()) << b.failures[0];
    counting = false;  // opening the directory is the node's first act, with all its descriptors
    b.restart(sim::Crash::kProcessKill);
    counting = true;
    b.apply();
    ASSERT_TRUE(b.failures.empty()) << b.failures[0];
    ASSERT_EQ(b.partition("t")->log().log_end(), Offset(7));
    b.remove_topic("t");
    b.apply();
    b.world().run_for(5s);
    ASSERT_EQ(b.disk().tree().find("/t-0"), std::string::npos);
    ASSERT_TRUE(b.failures.empty()) << b.failures[0];
    counting = false;
    if (left < 0) continue;
    EXPECT_GT(n, 50);
    return;
  }
}

TEST(NoDescriptors, a_long_shortage_is_no_full_disk) {
  BrokerBench b(7);
  b.options.log.segment_bytes = 100;
  b.add_broker(BrokerId(2));
  b.host_topic("t", 1, test::kSelf, BrokerId(2));
  b.produce_many("t", 1);
  b.disk().set_out_of_descriptors("");
  b.host_topic("new", 1, test::kSelf, BrokerId(2));
  for (int i = 0; i < 8; ++i) {
    EXPECT_EQ(b.produce("t"), ErrorCode::kKafkaStorageError);
    b.world().run_for(5s);
  }
  b.disk().set_out_of_descriptors(std::nullopt);
  b.world().run_for(2s);
  EXPECT_TRUE(b.failures.empty());
  EXPECT_EQ(b.produce("t"), ErrorCode::kNone);
  EXPECT_EQ(b.produce("new"), ErrorCode::kNone);
}

}  // namespace
}  // namespace moldau
