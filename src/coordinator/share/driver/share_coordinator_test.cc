// The client and the coordinator of one simulated broker.
#include "coordinator/share/driver/share_coordinator.h"

#include <gtest/gtest.h>

#include "coordinator/share/driver/state_client.h"
#include "metadata/topic_names.h"
#include "replication/driver/testdata/broker_bench.h"

namespace moldau::share_state {
namespace {

using namespace std::chrono_literals;

class ShareCoordinatorTest : public testing::TestWithParam<uint64_t>, private ports::PeersPort {
 protected:
  ShareCoordinatorTest() {
    start();
    bench_.add_topic("t", 3);
    apply();
  }

  io::Runtime& runtime() { return bench_.node().runtime(); }
  io::Lane& caller() { return *runtime().lanes().back(); }
  Log& log() { return bench_.partition(topic_)->log(); }
  SharePartitionKey key(int32_t partition) { return {"g", bench_.id("t", partition)}; }

  void start() {
    coordinator_.emplace(runtime(), bench_.process().partitions(), test::kSelf,
                         Options{.snapshots = {500, 10s, 10s}});
    client_.emplace(Client::Parts{runtime(), *coordinator_, coordinator_->counts(), *this, test::kSelf, "",
                                  5s, [this](io::Task done) {
                                    ++creations_;
                                    done();
                                  }});
  }
  void apply() {
    bench_.apply();
    runtime().control_lane().post([this] {
      coordinator_->apply(bench_.change());
      client_->apply(bench_.change());
    });
    bench_.world().run_for(1s);
  }
  void create(BrokerId follower = kNoBroker) {
    bench_.add_topic(topic_, 1, test::kSelf, follower);
    apply();
  }
  void restart(sim::Crash how) {
    client_.reset();
    coordinator_.reset();
    bench_.restart(how);
    start();
    apply();
  }

  // Starts a call; await() returns its error.
  void initialize(int32_t partition) {
    caller().post(
        [this, partition] { client_->initialize(caller(), key(partition), 1, Offset(0), keep_status()); });
  }
  ErrorCode await() {
    bench_.wait([this] { return error_.has_value(); });
    return std::exchange(error_, std::nullopt).value();
  }
  void fill() {
    for (int32_t partition = 0; partition < 3; ++partition) {
      initialize(partition);
      ASSERT_EQ(await(), ErrorCode::kNone);
      caller().post([&] { client_->write(caller(), key(partition), progress_, keep_status()); });
      ASSERT_EQ(await(), ErrorCode::kNone);
    }
  }
  ShareState read(int32_t partition) {
    std::optional<Result<ShareState>> state;
    caller().post([&] {
      client_->read(caller(), key(partition), LeaderEpoch(0),
                    [&](Result<ShareState> result) { state = std::move(result); });
    });
    bench_.wait([&] { return state.has_value(); });
    return state.value().value();
  }

  const std::string topic_{kShareGroupStateTopic};
  const ShareState progress_{
      1, LeaderEpoch(0), Offset(4), 2, {{Offset(7), Offset(8), DeliveryState::kAcknowledged, 1}}};
  test::BrokerBench bench_{GetParam(), 3};
  int creations_ = 0;

 private:
  std::unique_ptr<ports::Peer> open(io::Lane& /*lane*/, const io::Endpoint& /*at*/,
                                    ports::PeerOptions /*options*/) override {
    ADD_FAILURE() << "a local coordinator needs no connection";
    return nullptr;
  }
  Client::Done keep_status() {
    return [this](const Status& status) {
      EXPECT_TRUE(caller().inside());
      error_ = status ? ErrorCode::kNone : status.error().code;
    };
  }

  std::optional<Coordinator> coordinator_;
  std::optional<Client> client_;
  std::optional<ErrorCode> error_;
};

TEST_P(ShareCoordinatorTest, ACallRequestsTheTopicAndWaitsForALimitedTime) {
  EXPECT_EQ(creations_, 0);
  initialize(0);
  EXPECT_EQ(await(), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_TRUE(creations_ > 1 && creations_ <= 15) << creations_;
  initialize(0);
  bench_.world().run_for(2s);
  create();
  EXPECT_EQ(await(), ErrorCode::kNone);
}

TEST_P(ShareCoordinatorTest, AnInitializationSurvivesAPowerLoss) {
  create();
  initialize(0);
  ASSERT_EQ(await(), ErrorCode::kNone);
  restart(sim::Crash::kPowerLoss);
  EXPECT_EQ(read(0).state_epoch, 1);
}

TEST_P(ShareCoordinatorTest, APrunedLogSurvivesAPowerLossAndThenStaysIdle) {
  create();
  fill();
  ASSERT_TRUE(bench_.world().run_until([this] { return log().log_end() - log().log_start() == 3; }, 1min));
  const Offset end = log().log_end();
  bench_.checkpoint();
  restart(sim::Crash::kPowerLoss);
  for (int32_t partition = 0; partition < 3; ++partition) EXPECT_EQ(read(partition), progress_);
  bench_.world().run_for(1min);
  EXPECT_EQ(log().log_end(), end);
}

TEST_P(ShareCoordinatorTest, UncommittedSnapshotsReplaceNothing) {
  create(BrokerId(2));
  initialize(0);
  EXPECT_EQ(await(), ErrorCode::kCoordinatorNotAvailable);
  bench_.world().run_for(1min);
  EXPECT_GT(log().log_end(), Offset(1));
  EXPECT_EQ(log().log_start(), Offset(0));
}

TEST_P(ShareCoordinatorTest, ATopicThatWasDeletedDuringAnOutageLosesItsState) {
  create();
  fill();
  bench_.remove_topic("t");
  restart(sim::Crash::kProcessKill);
  bench_.world().run_for(1min);
  EXPECT_EQ(log().log_start(), log().log_end());
}

INSTANTIATE_TEST_SUITE_P(Seeds, ShareCoordinatorTest, testing::Values(1, 2, 3));

}  // namespace
}  // namespace moldau::share_state
