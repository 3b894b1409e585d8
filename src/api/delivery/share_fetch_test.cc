#include "protocol/messages/share_fetch.h"

#include <gtest/gtest.h>

#include "api/delivery/share_delivery.h"
#include "api/test_bench.h"
#include "protocol/messages/share_acknowledge.h"

namespace moldau::api::testing {
namespace {

// Partitions in `busy` always have one record. A fetch gets the record of the first one, lane by lane.
class BusyShares final : public ports::SharesPort {
 public:
  void fetch(io::Lane&, ports::ShareFetch request, FetchDone done) override {
    const int32_t lane = request.partitions.front().partition.value % 2;
    std::ranges::stable_partition(request.partitions,
                                  [&](const TopicPartition& id) { return id.partition.value % 2 == lane; });
    const auto first = std::ranges::find_if(
        request.partitions, [&](const TopicPartition& id) { return busy.contains(id.partition.value); });
    if (first == request.partitions.end()) return done({});
    done({{.partition = *first, .records = range_of("batch"), .acquired = {{Offset(3), Offset(3), 2}}}});
  }
  void acknowledge(io::Lane&, ports::ShareMember, std::vector<ports::ShareAcknowledgements> parts,
                   AcknowledgeDone done) override {
    acknowledged = std::move(parts);
    store = std::move(done);
  }
  void release(io::Lane&, ports::ShareMember member) override { released += member.id; }
  int32_t lock_duration_ms(const io::Lane&, std::string_view) const override { return 1234; }

  std::set<int32_t> busy;
  std::vector<ports::ShareAcknowledgements> acknowledged;
  AcknowledgeDone store;
  std::string released;
};

class ShareFetchTest : public ::testing::Test {
 protected:
  using Wanted = protocol::ShareFetchRequest;
  using Batches = std::vector<Wanted::AcknowledgementBatch>;

  ShareFetchTest() {
    const std::vector<TestPartition> partitions(8, {.replicas = {2}, .isr = {2}, .leader = 2, .epoch = 0});
    bench_.images.image =
        TestImage().feature("share.version", 1).broker(2).topic("jobs", 1, partitions).take();
    bench_.services.share_delivery = std::make_shared<ShareDelivery>(shares_, 2, 1);
  }

  static Wanted request(int32_t epoch, const std::vector<int32_t>& partitions = {},
                        const Batches& batches = {}) {
    Wanted out{.group_id = "workers", .member_id = "a", .share_session_epoch = epoch, .max_records = 1};
    out.topics.push_back({topic_id(1), {}});
    for (const int32_t index : partitions) out.topics.front().partitions.push_back({index, batches});
    return out;
  }
  ErrorCode error_of(const Wanted& wanted, int lane = 0) {
    return static_cast<ErrorCode>(bench_.ask(wanted, 2, lane).error_code);
  }
  void store(const Status& status) {
    bench_.runtime.run_on(0, [&] { shares_.store({status}); });
  }

  TestBench bench_;
  BusyShares shares_;
};

TEST_F(ShareFetchTest, NeedsTheFeatureLevel) {
  bench_.images.image = TestImage().take();
  EXPECT_EQ(error_of(request(0)), ErrorCode::kUnsupportedVersion);
}

TEST_F(ShareFetchTest, EpochsContinueOnAnyLane) {
  EXPECT_EQ(error_of(request(1)), ErrorCode::kShareSessionNotFound);
  EXPECT_EQ(error_of(request(0, {0})), ErrorCode::kNone);
  EXPECT_EQ(error_of(request(2)), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(error_of(request(1), 1), ErrorCode::kNone);
  EXPECT_EQ(error_of(request(1)), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(error_of(request(-1)), ErrorCode::kNone);
  EXPECT_EQ(error_of(request(2)), ErrorCode::kShareSessionNotFound);
}

TEST_F(ShareFetchTest, NoBusyPartitionStarvesAnother) {
  bench_.ask(request(0, {0, 1, 2, 3, 4, 5, 6, 7}), 2);
  int32_t epoch = 0;
  for (int32_t pair = 0; pair < 64; ++pair) {
    shares_.busy = {pair / 8, pair % 8};
    std::map<int32_t, int> turns;
    for (int i = 0; i < 16; ++i)
      ++turns[bench_.ask(request(++epoch), 2).responses.at(0).partitions.at(0).partition_index];
    for (const int32_t index : shares_.busy) EXPECT_GE(turns[index], 2) << pair;
  }
}

TEST_F(ShareFetchTest, ResponseWaitsUntilAcknowledgementsAreStored) {
  bench_.ask(request(0, {0}), 2);
  shares_.busy = {0};
  const uint64_t ticket = bench_.send(request(1, {0}, {{0, 2, {1}}}), 2);
  EXPECT_EQ(bench_.outcome(ticket).kind, Outcome::Kind::kPending);
  store(fail(ErrorCode::kInvalidRecordState));
  const auto response = bench_.answer<protocol::ShareFetchResponse>(ticket, 2);
  const auto& data = response.responses.at(0).partitions.at(0);
  EXPECT_EQ(response.acquisition_lock_timeout_ms, 1234);
  EXPECT_EQ(static_cast<ErrorCode>(data.acknowledge_error_code), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(as_text(data.records.bytes()), "batch");
  EXPECT_EQ(data.acquired_records.at(0).delivery_count, 2);
}

TEST_F(ShareFetchTest, MalformedAcknowledgementsReachNoPartition) {
  bench_.ask(request(0, {0}), 2);
  int32_t epoch = 0;
  for (const Wanted::AcknowledgementBatch& bad : Batches{{6, 5, {1}},
                                                         {1, 5, {1}},
                                                         {5, 5, {}},
                                                         {5, 7, {1, 1}},
                                                         {5, 5, {4}},
                                                         {5, 5, {5}},
                                                         {5, 5, {-1}},
                                                         {INT64_MIN, 5, {1, 1}},
                                                         {5, INT64_MAX, {1}}}) {
    const auto response = bench_.ask(request(++epoch, {0}, {{0, 2, {1}}, bad}), 2);
    EXPECT_EQ(static_cast<ErrorCode>(response.responses.at(0).partitions.at(0).acknowledge_error_code),
              ErrorCode::kInvalidRequest)
        << epoch;
  }
  EXPECT_TRUE(shares_.acknowledged.empty());
}

TEST_F(ShareFetchTest, RepeatedPartitionKeepsAllItsAcknowledgements) {
  bench_.ask(request(0, {0}), 2);
  Wanted repeated = request(1, {0}, {{0, 2, {1}}});
  repeated.topics.push_back(request(1, {0}, {{3, 4, {1}}}).topics.front());
  bench_.send(repeated, 2);
  ASSERT_EQ(shares_.acknowledged.size(), 1U);
  EXPECT_EQ(shares_.acknowledged.front().batches.size(), 2U);
}

TEST_F(ShareFetchTest, ClosingReleasesAfterTheLastAcknowledgements) {
  bench_.ask(request(0, {0, 1}), 2);
  bench_.send(request(-1, {0}, {{0, 2, {1}}}), 2);
  EXPECT_TRUE(shares_.released.empty());
  store({});
  EXPECT_EQ(shares_.released, "a");
}

TEST_F(ShareFetchTest, OnlyTheConnectionThatOpenedTheSessionLastEndsIt) {
  bench_.ask(request(0, {0}), 2);
  const auto former = std::exchange(bench_.client, std::make_shared<ConnectedClient>());
  bench_.ask(request(0, {1}), 2);
  bench_.runtime.run_on(0, former->on_closed);
  EXPECT_TRUE(shares_.released.empty());
  bench_.runtime.run_on(0, bench_.client->on_closed);
  EXPECT_EQ(shares_.released, "a");
  EXPECT_EQ(error_of(request(1)), ErrorCode::kShareSessionNotFound);
}

TEST_F(ShareFetchTest, SessionLimitIsReportedAfterTheWait) {
  bench_.ask(request(0), 2);
  Wanted second = request(0);
  second.member_id = "b";
  second.max_wait_ms = 500;
  const uint64_t ticket = bench_.send(second, 2);
  EXPECT_EQ(bench_.outcome(ticket).kind, Outcome::Kind::kPending);
  bench_.runtime.advance(from_ms(500));
  EXPECT_EQ(static_cast<ErrorCode>(bench_.answer<protocol::ShareFetchResponse>(ticket, 2).error_code),
            ErrorCode::kShareSessionLimitReached);
}

TEST_F(ShareFetchTest, UnknownPartitionsCannotGrowASessionWithoutEnd) {
  std::vector<int32_t> many(1008);
  std::ranges::generate(many, [next = 0]() mutable { return next++; });
  EXPECT_EQ(error_of(request(0, many)), ErrorCode::kNone);
  EXPECT_EQ(error_of(request(1, {5000})), ErrorCode::kInvalidRequest);
  many.push_back(5000);
  EXPECT_EQ(error_of(request(0, many)), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of(request(1)), ErrorCode::kNone);
}

TEST_F(ShareFetchTest, ErrorNamesTheLeaderOfEpochZero) {
  bench_.ask(request(0, {0}), 2);
  protocol::ShareAcknowledgeRequest acknowledge{
      .group_id = "workers", .member_id = "a", .share_session_epoch = 1};
  acknowledge.topics.push_back({topic_id(1), {{0, {{0, 2, {1}}}}}});
  const uint64_t ticket = bench_.send(acknowledge, 2);
  store(fail(ErrorCode::kNotLeaderOrFollower));
  const auto response = bench_.answer<protocol::ShareAcknowledgeResponse>(ticket, 2);
  EXPECT_EQ(response.responses.at(0).partitions.at(0).current_leader.leader_id, 2);
  EXPECT_EQ(response.node_endpoints.at(0).host, "host2");
}

}  // namespace
}  // namespace moldau::api::testing
