#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "replication/driver/testdata/broker_bench.h"
#include "replication/driver/testdata/test_fetcher.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

class Subscribed : public testing::Test {
 protected:
  Subscribed() { request_.max_bytes = 1000, request_.min_bytes = 1, request_.max_wait = 500ms; }

  // Subscribes to the three partitions of "t", which are on both lanes.
  void subscribe(BrokerId follower = kNoBroker) {
    if (follower == kNoBroker) {
      bench_.add_topic("t", 3);
    } else {
      bench_.add_broker(follower);
      bench_.add_topic("t", 3, test::kSelf, follower);
      request_.replica = ports::FetchingReplica{follower};
    }
    bench_.apply();
    fetcher_ = std::make_shared<test::TestFetcher>(bench_.process().partitions(), bench_.process().lane());
    for (int32_t partition = 0; partition < 3; ++partition) seek(partition, 0);
    ASSERT_EQ(fetch(), "0 1 2");
  }
  void seek(int32_t partition, int64_t offset) {
    fetcher_->put({bench_.id("t", partition), Offset(offset), 1000});
  }
  void begin() {
    read_.reset();
    bench_.node().post([this] {
      fetcher_->fetch(request_, [this](const std::vector<ports::Fetched>& all) {
        read_ = "";
        for (const auto& [cursor, outcome] : all) {
          *read_ += (read_->empty() ? "" : " ") + std::to_string(cursor->part.partition.partition.value);
          if (outcome.records.length > 0) *read_ += "+";
          if (outcome.error != ErrorCode::kNone) *read_ += "!";
        }
      });
    });
  }
  // The partitions that were read: "+" with records, "!" with an error.
  std::string fetch() {
    begin();
    bench_.wait([this] { return read_.has_value(); });
    return read_.value_or("no response");
  }
  void delete_first_record() {
    bench_.node().post([this] {
      bench_.process().partitions().delete_records(bench_.process().lane(), {{bench_.id("t"), Offset(1), 0}},
                                                   [](const auto& /*answers*/) {});
    });
    bench_.world().run_for(100ms);
  }

  test::BrokerBench bench_{6};
  ports::FetchRequest request_;
  std::shared_ptr<test::TestFetcher> fetcher_;
  std::optional<std::string> read_;
};

TEST_F(Subscribed, OnlyWhatHasChangedIsRead) {
  subscribe();
  EXPECT_EQ(fetch(), "");
  ASSERT_EQ(bench_.produce("t"), ErrorCode::kNone);
  EXPECT_EQ(fetch(), "0+");
  EXPECT_EQ(fetch(), "0+") << "the cursor has not moved";
  seek(0, 1);
  EXPECT_EQ(fetch(), "") << "it stands where the last read ended";
  delete_first_record();
  EXPECT_EQ(fetch(), "0") << "the log start offset has moved";
  seek(1, 5);
  EXPECT_EQ(fetch(), "1!");
  EXPECT_EQ(fetch(), "1!");
}

TEST_F(Subscribed, AnAppendEndsTheWaitAtOnce) {
  subscribe();
  for (int64_t offset = 1; offset < 4; ++offset) {
    begin();
    bench_.world().run_for(100ms);
    EXPECT_FALSE(read_);
    bench_.begin_produce("t");
    bench_.world().run_for(100ms);
    EXPECT_EQ(read_, "0+");
    seek(0, offset);
  }
}

TEST_F(Subscribed, AForgottenPartitionIsNotReadUntilItReturns) {
  subscribe();
  fetcher_->forget(bench_.id("t"));
  ASSERT_EQ(bench_.produce("t"), ErrorCode::kNone);
  EXPECT_EQ(fetch(), "");
  seek(0, 1);
  EXPECT_EQ(fetch(), "0");
  ASSERT_EQ(bench_.produce("t"), ErrorCode::kNone);
  EXPECT_EQ(fetch(), "0+");
}

TEST_F(Subscribed, AnotherIsolationLevelReadsEverythingAgain) {
  subscribe();
  request_.read_committed = true;
  EXPECT_EQ(fetch(), "0 1 2");
  EXPECT_EQ(fetch(), "");
}

TEST_F(Subscribed, AFollowerOfAnIdlePartitionCountsAsCaughtUp) {
  subscribe(BrokerId(2));
  for (int i = 0; i < 10; ++i) ASSERT_EQ(fetch(), "");
  const Instant before = bench_.process().lane().clock().now();
  begin();
  bench_.world().run_for(100ms);
  bench_.begin_produce("t");
  bench_.world().run_for(100ms);
  EXPECT_EQ(read_, "0+");
  const auto& leader = bench_.partition("t")->leader();
  EXPECT_TRUE(leader && leader->followers().front().last_caught_up >= before);
  seek(0, 1);
  EXPECT_EQ(fetch(), "0");
  EXPECT_EQ(bench_.partition("t")->high_watermark(), Offset(1));
  EXPECT_EQ(fetch(), "");
}

TEST_F(Subscribed, IdleFetchesStillCountWhenTheirSessionIsGone) {
  subscribe(BrokerId(2));
  const Instant before = bench_.process().lane().clock().now();
  ASSERT_EQ(fetch(), "");
  const auto partition = bench_.partition("t");
  partition->role().shrink_isr();
  fetcher_ = nullptr;
  const auto& leader = partition->leader();
  EXPECT_TRUE(leader && leader->followers().front().last_caught_up >= before);
}

}  // namespace
}  // namespace moldau
