#include "api/cluster/lost_leaders.h"

#include <gtest/gtest.h>

#include "api/cluster/metadata.h"
#include "api/test_bench.h"
#include "protocol/messages/metadata.h"

namespace moldau::api::testing {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;
using namespace std::chrono_literals;
using Ids = std::vector<int32_t>;

constexpr int16_t kVersion = 12;
constexpr BrokerId kLost(2);

std::shared_ptr<const ClusterImage> image_with(const protocol::RegisterBrokerRecord& broker) {
  RecordBuffer records;
  records.add(protocol::FeatureLevelRecord{.name = "metadata.version", .feature_level = 33}, 0);
  records.add(broker, 3);
  ImageReplay replay;
  EXPECT_TRUE(replay.replay(records[0], {Offset(0), LeaderEpoch(1), 0}));
  EXPECT_TRUE(replay.replay(records[1], {Offset(1), LeaderEpoch(1), 0}));
  return replay.take().image;
}

protocol::RegisterBrokerRecord registration(int64_t epoch) {
  protocol::RegisterBrokerRecord record;
  record.broker_id = kLost.value;
  record.broker_epoch = epoch;
  record.fenced = false;
  return record;
}

TEST(LostLeadersTest, OnlyTheFirstLossOfABrokerEpochCounts) {
  const auto first = image_with(registration(1));
  const auto second = image_with(registration(2));
  const Instant start(1h);
  LostLeaders lost;
  lost.on_lost(kLost, *first, start);
  EXPECT_EQ(lost.awaited(*first, start), std::vector{kLost});
  EXPECT_TRUE(lost.awaited(*second, start).empty());
  lost.on_lost(kLost, *first, start + 1s);
  EXPECT_TRUE(lost.awaited(*first, start + 1s).empty());
  lost.on_lost(kLost, *second, start + 2s);
  EXPECT_EQ(lost.awaited(*second, start + 2s), std::vector{kLost});
}

TEST(LostLeadersTest, AControlledShutdownIsNoLoss) {
  const Instant now(1h);
  for (const bool fenced : {false, true}) {
    auto record = registration(1);
    record.in_controlled_shutdown = true;
    record.fenced = fenced;
    const auto image = image_with(record);
    LostLeaders lost;
    lost.on_lost(kLost, *image, now);
    EXPECT_TRUE(lost.awaited(*image, now).empty());
    EXPECT_TRUE(lost.listed(*image, now).empty());
  }
}

struct HeldMetadataTest : ::testing::Test {
  HeldMetadataTest() { publish(false); }

  void publish(bool fenced) {
    const TestPartition shared{.replicas = {2, 1}, .isr = {1}, .leader = fenced ? 1 : 2};
    bench.images.image = TestImage()
                             .broker(1)
                             .broker(2, {"PLAINTEXT"}, fenced)
                             .topic("shared", 1, {shared})
                             .topic("own", 2)
                             .take();
  }
  void lose() {
    bench.runtime.run_on(0, [this] { note_lost_leader(bench.services, *bench.runtime.lanes()[0], kLost); });
  }
  uint64_t send(std::string_view topic) {
    MetadataRequest request;
    request.topics->push_back({{}, topic});
    return bench.send(request, kVersion);
  }
  bool is_held(uint64_t ticket) { return bench.outcome(ticket).kind == Outcome::Kind::kPending; }
  Ids brokers(uint64_t ticket) {
    Ids ids;
    for (const auto& broker : bench.answer<MetadataResponse>(ticket, kVersion).brokers)
      ids.push_back(broker.node_id);
    return ids;
  }

  TestBench bench;
};

TEST_F(HeldMetadataTest, AResponseThatNamesALostLeaderWaitsForItsFencing) {
  EXPECT_FALSE(is_held(send("shared")));
  lose();
  const uint64_t ticket = send("shared");
  EXPECT_FALSE(is_held(send("own")));
  bench.runtime.advance(30ms);
  EXPECT_TRUE(is_held(ticket));
  publish(true);
  bench.runtime.advance(5ms);
  const auto response = bench.answer<MetadataResponse>(ticket, kVersion);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).leader_id, 1);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).offline_replicas, Ids{2});
  EXPECT_EQ(response.controller_id, 1);
  EXPECT_EQ(brokers(ticket), (Ids{1, 2}));
}

TEST_F(HeldMetadataTest, TheWaitEndsWithoutAFencingAndDoesNotRepeat) {
  lose();
  const uint64_t ticket = send("shared");
  bench.runtime.advance(LostLeaders::kAwaited);
  EXPECT_EQ(bench.answer<MetadataResponse>(ticket, kVersion).topics.at(0).partitions.at(0).leader_id, 2);
  lose();
  EXPECT_FALSE(is_held(send("shared")));
}

TEST_F(HeldMetadataTest, AFencedBrokerIsListedBrieflyAndOnlyWithItsTopics) {
  lose();
  publish(true);
  EXPECT_EQ(brokers(send("shared")), (Ids{1, 2}));
  EXPECT_EQ(brokers(send("own")), Ids{1});
  bench.runtime.advance(LostLeaders::kListed);
  EXPECT_EQ(brokers(send("shared")), Ids{1});
}

}  // namespace
}  // namespace moldau::api::testing
