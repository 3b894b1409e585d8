// A leader's part in transactions. The test takes the coordinator's place.
#include <gtest/gtest.h>

#include <deque>

#include "replication/driver/testdata/broker_bench.h"
#include "replication/driver/testdata/test_fetcher.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;
using Outcome = std::shared_ptr<std::optional<ports::AppendOutcome>>;

constexpr ProducerIdAndEpoch kProducer{ProducerId(7), ProducerEpoch(0)};

class LeaderTransactions : public testing::Test {
 protected:
  LeaderTransactions() {
    bench_.host_topic("t");
    host().verify_transaction =
        [this](const TransactionalWriter& /*writer*/, const NamedPartition& /*partition*/,
               std::move_only_function<void(ErrorCode)> done) { verifications_.push_back(std::move(done)); };
  }

  Partitions& partitions() { return bench_.process().partitions(); }
  PartitionHost& host() { return *partitions().lane(0).host(); }

  // Runs `call` on the lane, and gives what it starts a second to finish.
  void run(const std::function<void(Partition&)>& call) {
    bench_.on_partition("t", [&](Partition& partition, io::Task done) {
      call(partition);
      done();
    });
    bench_.world().run_for(1s);
  }

  Outcome send(int32_t sequence, size_t bytes = 10, const std::string& transactional_id = "id") {
    BatchBuilder batch({.producer_id = kProducer.id,
                        .producer_epoch = kProducer.epoch,
                        .base_sequence = sequence,
                        .transactional = true});
    batch.add(bench_.node().runtime().clock().wall_ms(), std::nullopt, as_bytes(std::string(bytes, 'v')));
    ports::AppendRequest request;
    request.frame = Buffer::copy_of(as_bytes(batch.build()));
    request.parts.push_back({bench_.id("t"), 0, request.frame.size()});
    request.acks = 1;
    request.produce_version = 11;
    request.transactional_id = transactional_id;
    auto outcome = std::make_shared<std::optional<ports::AppendOutcome>>();
    run([&](Partition& /*partition*/) {
      partitions().append(host().lane, std::move(request),
                          [outcome](std::vector<ports::AppendOutcome> all) { *outcome = all.at(0); });
    });
    return outcome;
  }

  void confirm() {
    ASSERT_EQ(verifications_.size(), 1U);
    auto done = std::move(verifications_.front());
    verifications_.pop_front();
    run([&](Partition& /*partition*/) { done(ErrorCode::kNone); });
  }

  void commit() {
    run([&](Partition& /*partition*/) {
      partitions().write_markers(
          host().lane, {MarkerPart{bench_.id("t"), {.producer = kProducer, .commit = true}}}, 1000,
          [](std::vector<ports::AppendOutcome> all) { EXPECT_EQ(all.at(0).error, ErrorCode::kNone); });
    });
  }

  static ports::AppendOutcome result(const Outcome& outcome) {
    return outcome->value_or(ports::AppendOutcome{.error = ErrorCode::kUnknownServerError});
  }

  test::BrokerBench bench_{1, 1};
  std::deque<std::move_only_function<void(ErrorCode)>> verifications_;
};

TEST_F(LeaderTransactions, OnlyTheProducersOwnBatchesWaitBehindItsFirst) {
  const Outcome first = send(0), second = send(1);
  EXPECT_EQ(bench_.produce("t"), ErrorCode::kNone);
  confirm();
  EXPECT_EQ(result(first).base_offset, Offset(1));
  EXPECT_EQ(result(second).base_offset, Offset(2));
}

TEST_F(LeaderTransactions, MarkerDuringVerificationRefusesTheBatch) {
  const Outcome late = send(0);
  commit();
  confirm();
  EXPECT_EQ(result(late).error, ErrorCode::kInvalidTxnState);
}

TEST_F(LeaderTransactions, WaitingBatchCountsWithItsIdUntilLeadershipIsLost) {
  const Outcome waiting = send(0, 10, std::string(30'000, 'i'));
  EXPECT_GT(host().queued_append_bytes, 60'000U);
  run([](Partition& partition) { partition.follow(LeaderEpoch(1), BrokerId(2), Offset(0)); });
  EXPECT_EQ(result(waiting).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(host().queued_append_bytes, 0U);
  confirm();
  EXPECT_EQ(bench_.partition("t")->log().log_end(), Offset(0));
}

TEST_F(LeaderTransactions, MarkerWakesAFetchThatWaitsForMoreBytesThanItHas) {
  send(0, 5000);
  confirm();
  const auto request = std::make_shared<ports::FetchRequest>();
  request->parts.push_back({bench_.id("t"), Offset(0), 1 << 20});
  request->max_bytes = 1 << 20;
  request->min_bytes = 1000;
  request->max_wait = 60s;
  request->read_committed = true;
  const auto fetched = std::make_shared<int64_t>(-1);
  run([&](Partition& /*partition*/) {
    std::make_shared<test::TestFetcher>(partitions(), host().lane)
        ->fetch(*request,
                [fetched](std::vector<ports::Fetched> all) { *fetched = all.at(0).outcome.records.length; });
  });
  EXPECT_EQ(*fetched, -1);
  commit();
  bench_.wait([&] { return *fetched >= 0; });  // gives up before max_wait
  EXPECT_GT(*fetched, 5000);
}

}  // namespace
}  // namespace moldau
