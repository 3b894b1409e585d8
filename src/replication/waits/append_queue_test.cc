// Appends whose batch is recompressed, or whose segment is opened, in the pool.
#include <gtest/gtest.h>

#include "replication/driver/testdata/broker_bench.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using test::BrokerBench;
using Outcome = std::shared_ptr<std::optional<ports::AppendOutcome>>;

// One record of an idempotent producer.
Outcome send_record(BrokerBench& b, const std::string& topic, int32_t sequence, size_t bytes,
                    Codec codec = Codec::kNone) {
  BatchBuilder batch({.codec = codec,
                      .producer_id = ProducerId(7),
                      .producer_epoch = ProducerEpoch(0),
                      .base_sequence = sequence});
  batch.add(b.node().runtime().clock().wall_ms(), std::nullopt, as_bytes(std::string(bytes, 'v')));
  ports::AppendRequest request{
      .frame = Buffer::copy_of(as_bytes(batch.build())), .acks = 1, .produce_version = 9};
  request.parts.push_back({b.id(topic), 0, request.frame.size()});
  auto outcome = std::make_shared<std::optional<ports::AppendOutcome>>();
  b.on_partition(topic, [&](Partition&, io::Task done) {
    b.process().partitions().append(
        *b.node().runtime().lanes()[0], std::move(request),
        [outcome](std::vector<ports::AppendOutcome> all) { *outcome = all.at(0); });
    b.node().runtime().lanes()[0]->post(std::move(done));  // after a small batch has left its bundle
  });
  return outcome;
}

// Two topics on one lane, each with an open segment. The pool then hangs for 5 s.
void start_and_stall_pool(BrokerBench& b) {
  for (const char* topic : {"t", "other"}) {
    b.host_topic(topic);
    ASSERT_EQ(b.produce(topic), ErrorCode::kNone);
  }
  b.node().speed() = {.hanging_percent = 100, .hanging_until = b.world().now() + 5s};
}

void expect_offsets(BrokerBench& b, const std::vector<Outcome>& outcomes,
                    const std::vector<int64_t>& offsets) {
  b.wait([&] { return outcomes.back()->has_value(); });
  for (size_t i = 0; i < outcomes.size(); ++i) {
    ASSERT_TRUE(outcomes[i]->has_value()) << i;
    EXPECT_EQ((*outcomes[i])->error, ErrorCode::kNone) << i;
    EXPECT_EQ((*outcomes[i])->base_offset, Offset(offsets[i])) << i;
  }
}

TEST(AppendQueue, RecompressionKeepsTheOrderAndHoldsUpNoOtherPartition) {
  BrokerBench b(1, 1);
  b.options.rules.compression = Codec::kZstd;
  start_and_stall_pool(b);
  const std::vector outcomes{send_record(b, "t", 0, 500'000), send_record(b, "t", 1, 10),
                             send_record(b, "t", 0, 500'000), send_record(b, "t", 2, 10)};
  EXPECT_TRUE(send_record(b, "other", 0, 10)->has_value()) << "a small batch stays on the lane";
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(1));
  expect_offsets(b, outcomes, {1, 2, 1, 3});
  EXPECT_LT(b.partition("t")->log().size(), 10'000);
}

TEST(AppendQueue, SmallBatchThatExpandsALotIsValidatedInThePool) {
  BrokerBench b(1, 1);
  start_and_stall_pool(b);
  EXPECT_TRUE(send_record(b, "t", 0, 100'000, Codec::kZstd)->has_value());
  const Outcome large = send_record(b, "t", 1, 8 << 20, Codec::kZstd);
  EXPECT_FALSE(large->has_value());
  expect_offsets(b, {large}, {2});
}

TEST(AppendQueue, RollWaitsForThePoolAndKeepsTheOrder) {
  BrokerBench b(1, 1);
  b.options.log.segment_bytes = 1000;
  start_and_stall_pool(b);
  const std::vector outcomes{send_record(b, "t", 0, 900), send_record(b, "t", 1, 10),
                             send_record(b, "t", 2, 10)};
  EXPECT_TRUE(send_record(b, "other", 0, 10)->has_value());
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(1));
  expect_offsets(b, outcomes, {1, 2, 3});
  EXPECT_EQ(b.partition("t")->log().segment_count(), 3);
}

TEST(AppendQueue, LossOfLeadershipFailsQueuedAppendsAtOnce) {
  BrokerBench b(1, 1);
  b.options.log.segment_bytes = 1000;
  start_and_stall_pool(b);
  const std::vector outcomes{send_record(b, "t", 0, 900), send_record(b, "t", 1, 10)};
  b.on_partition("t", [](Partition& partition, io::Task done) {
    partition.follow(LeaderEpoch(1), BrokerId(2), Offset(1));
    done();
  });
  b.world().run_for(1s);
  for (const Outcome& outcome : outcomes) {
    ASSERT_TRUE(outcome->has_value());
    EXPECT_EQ((*outcome)->error, ErrorCode::kNotLeaderOrFollower);
  }
  b.world().run_for(6s);
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(1));
  EXPECT_EQ(b.process().partitions().lane(0).host()->queued_append_bytes, 0u);
}

TEST(AppendQueue, AppendsWaitWhileThePartitionIsPaused) {
  BrokerBench b(1, 1);
  b.host_topic("t");
  b.on_partition("t", [](Partition& partition, io::Task done) { partition.pause(std::move(done)); });
  const std::vector outcomes{send_record(b, "t", 0, 10), send_record(b, "t", 1, 10)};
  b.world().run_for(1s);
  EXPECT_EQ(b.partition("t")->log().log_end(), Offset(0));
  b.on_partition("t", [](Partition& partition, io::Task done) {
    partition.resume();
    done();
  });
  expect_offsets(b, outcomes, {0, 1});
}

TEST(PausedPartition, FetchBeyondTheLogEndCommitsNothing) {
  BrokerBench b(1, 1);
  b.add_broker(BrokerId(2));
  b.apply();
  b.host_topic("t", 1, test::kSelf, BrokerId(2));
  ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  b.on_partition("t", [](Partition& partition, io::Task done) { partition.pause(std::move(done)); });
  b.on_partition("t", [&](Partition& partition, io::Task done) {
    ports::FetchRequest request;
    request.replica = ports::FetchingReplica{BrokerId(2)};
    const auto read = partition.reader().read(request, {b.id("t"), Offset(5), 1000},
                                              {.max_bytes = 1000, .min_one_message = true, .first = true});
    EXPECT_EQ(read.outcome.error, ErrorCode::kOffsetOutOfRange);
    EXPECT_EQ(partition.high_watermark(), Offset(0));
    done();
  });
}

TEST(FollowerRead, OffsetBeyondTheLogEndIsLeftToTheLeader) {
  BrokerBench b(1, 1);
  b.host_topic("t");
  ASSERT_EQ(b.produce("t"), ErrorCode::kNone);
  const auto error_at = [&](Offset offset) {
    ErrorCode error = ErrorCode::kUnknownServerError;
    b.on_partition("t", [&](Partition& partition, io::Task done) {
      ports::FetchRequest request;
      request.any_replica = true;
      error = partition.reader()
                  .read(request, {b.id("t"), offset, 1000},
                        {.max_bytes = 1000, .min_one_message = true, .first = true})
                  .outcome.error;
      done();
    });
    return error;
  };
  EXPECT_EQ(error_at(Offset(5)), ErrorCode::kOffsetOutOfRange);
  b.on_partition("t", [](Partition& partition, io::Task done) {
    partition.follow(LeaderEpoch(1), BrokerId(2), Offset(1));
    done();
  });
  b.world().run_for(1s);
  EXPECT_EQ(error_at(Offset(1)), ErrorCode::kNone);
  EXPECT_EQ(error_at(Offset(5)), ErrorCode::kNotLeaderOrFollower);
}

TEST(AppendQueue, FullQueuesRefuseAppendsThatWouldWait) {
  BrokerBench b(1, 1);
  b.options.log.segment_bytes = 1000;
  start_and_stall_pool(b);
  size_t& queued = b.process().partitions().lane(0).host()->queued_append_bytes;
  queued = AppendQueue::kMaxLaneBytes;
  const Outcome refused = send_record(b, "t", 0, 900);
  ASSERT_TRUE(refused->has_value());
  EXPECT_EQ((*refused)->error, ErrorCode::kRequestTimedOut);
  queued = 0;
  expect_offsets(b, {send_record(b, "t", 0, 900)}, {1});
}

TEST(AppendQueue, NoAppendOpensAFileOnTheLane) {
  BrokerBench b(1, 1);
  b.options.log.index_interval_bytes = 1;
  b.options.log.segment_bytes = 50'000;
  b.host_topic("t");
  int in_pool = 0;
  b.disk().observe([&](sim::DiskCall call, const std::string& path) {
    if (call != sim::DiskCall::kOpen || !path.contains("/t-0/")) return;
    EXPECT_FALSE(b.node().runtime().lanes()[0]->inside()) << path;
    ++in_pool;
  });
  b.produce_many("t", 800);
  EXPECT_EQ(b.partition("t")->log().segment_count(), 2);
  EXPECT_GE(in_pool, 3) << "two segments and an index";
}

TEST(AppendQueue, KilledNodeFreesItsPartitions) {
  BrokerBench b(1, 1);
  b.options.log.segment_bytes = 1000;
  start_and_stall_pool(b);
  send_record(b, "t", 0, 900);
  const std::weak_ptr<Partition> partition = b.partition("t");
  b.begin_close();
  b.world().run_for(1s);
  EXPECT_FALSE(partition.expired()) << "it waits for the pool";
  b.world().crash(b.node(), sim::Crash::kProcessKill);
  EXPECT_TRUE(partition.expired());
}

}  // namespace
}  // namespace moldau
