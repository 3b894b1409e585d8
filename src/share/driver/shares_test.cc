// Delivery from real logs on a simulated broker with two lanes.
#include "share/driver/shares.h"

#include <fmt/format.h>

#include "protocol/metadata/config_record.h"
#include "protocol/metadata/feature_level_record.h"
#include "record/batch_walk.h"
#include "replication/driver/testdata/broker_bench.h"
#include "share/driver/share_partition.h"
#include "share/driver/testdata/share_peers.h"

namespace moldau::delivery {
namespace {

using namespace std::chrono_literals;

static_assert(sizeof(SharePartition) <= 512,
              "an idle share partition has a budget of 2 KB, with its indexes and its state");

// "first-last/count" for each acquired range, or the error.
std::string fetched_text(const std::vector<ports::ShareFetched>& results) {
  std::vector<std::string> parts;
  for (const ports::ShareFetched& result : results) {
    if (!result.status) {
      parts.emplace_back(error_name(result.status.error().code));
      continue;
    }
    const Buffer bytes =
        result.records.file ? Buffer::allocate(static_cast<size_t>(result.records.length)) : result.copy;
    EXPECT_TRUE(!result.records.file || result.records.file->read_at(result.records.position, bytes.span()));
    BatchWalk walk(bytes);  // each batch has one record
    for (Offset offset = result.acquired.front().first; offset <= result.acquired.back().last; ++offset) {
      const NextBatch batch = walk.next();
      EXPECT_TRUE(batch.whole() && batch.last_offset() == offset);
    }
    EXPECT_EQ(walk.position(), bytes.size());
    for (const AcquiredRange& range : result.acquired)
      parts.push_back(fmt::format("{}-{}/{}", range.first.value, range.last.value, range.delivery_count));
  }
  return fmt::format("{}", fmt::join(parts, " "));
}

class SharesTest : public testing::TestWithParam<uint64_t> {
 protected:
  using Pending = std::shared_ptr<std::optional<std::string>>;

  SharesTest() {
    bench_.host_topic("t");
    bench_.add_broker(BrokerId(2));  // shifts the next topic's id, and with it the lane
    bench_.host_topic("u");
    t_ = bench_.id("t");
    request_ = {.partitions = {t_, bench_.id("u")},
                .max_records = 500,
                .batch_size = 500,
                .max_bytes = 1 << 20,
                .min_bytes = 1,
                .max_wait = 2s};
    peers_.image = bench_.change().image;
    publish(protocol::FeatureLevelRecord{.name = kShareFeature, .feature_level = 2});
    configure("share.auto.offset.reset", "earliest");
    shares_.emplace(Shares::Parts{bench_.node().runtime(), bench_.process().partitions(), peers_, peers_,
                                  peers_, given_});
  }
  void TearDown() override {
    bench_.node().post([this] { shares_->close(); });
    bench_.world().run_for(1s);
  }

  template <class Record>
  void publish(const Record& record) {
    RecordBuffer records;
    records.add(record, 0);
    ImageReplay replay(peers_.image);
    ASSERT_TRUE(replay.replay(records[0], {peers_.image->end().offset, LeaderEpoch(1)}));
    peers_.image = replay.take().image;
  }
  void configure(std::string_view key, std::string_view value) {
    publish(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(ConfigType::kGroup),
                                   .resource_name = "g",
                                   .name = key,
                                   .value = value});
  }

  io::Lane& lane() { return bench_.process().lane(); }
  std::string await(const Pending& pending) {
    EXPECT_TRUE(bench_.world().run_until([&] { return pending->has_value(); }, 2min));
    return pending->value_or("no response");
  }
  Pending begin_fetch(const std::string& member) {
    auto pending = std::make_shared<std::optional<std::string>>();
    request_.member = {"g", member};
    bench_.node().post([this, pending, request = request_] {
      shares_->fetch(lane(), request, [pending](const std::vector<ports::ShareFetched>& results) {
        *pending = fetched_text(results);
      });
    });
    return pending;
  }
  std::string fetch(const std::string& member) { return await(begin_fetch(member)); }
  Pending waiting_fetch(const std::string& member) {
    request_.max_wait = 1h;
    Pending pending = begin_fetch(member);
    bench_.world().run_for(500ms);
    EXPECT_EQ(*pending, std::nullopt);
    return pending;
  }
  Pending begin_ack(const std::string& member, int64_t first, int64_t last, AcknowledgeType type) {
    auto pending = std::make_shared<std::optional<std::string>>();
    bench_.node().post([this, pending, name = ports::ShareMember{"g", member}, first, last, type] {
      shares_->acknowledge(lane(), name, {{t_, {{Offset(first), Offset(last), {type}}}}},
                           [pending](const std::vector<Status>& results) {
                             *pending =
                                 error_name(results.at(0) ? ErrorCode::kNone : results[0].error().code);
                           });
    });
    return pending;
  }
  std::string ack(const std::string& member, int64_t first, int64_t last,
                  AcknowledgeType type = AcknowledgeType::kAccept) {
    return await(begin_ack(member, first, last, type));
  }
  void leave(const std::string& member) {
    bench_.node().post([this, name = ports::ShareMember{"g", member}] { shares_->release(lane(), name); });
    bench_.world().run_for(100ms);
  }
  // Member a acquires that many new records.
  void deliver(int records) {
    bench_.produce_many("t", records);
    ASSERT_EQ(fetch("a"), fmt::format("0-{}/1", records - 1));
  }
  void await_start(int64_t offset) {
    bench_.wait([&] { return peers_.states[t_].start == Offset(offset); });
  }
  std::vector<WindowSample> sample() {
    const size_t index = bench_.process().partitions().lane_of(t_);
    std::optional<LaneSample> sampled;
    bench_.node().post([&] { sampled = shares_->sample(index); }, static_cast<int>(index));
    bench_.world().run_for(100ms);
    return sampled.value().windows;
  }
  void reject_without_topic() {
    configure("errors.deadletterqueue.topic.name", "dlq.g");
    deliver(3);
    EXPECT_EQ(ack("a", 0, 2, AcknowledgeType::kReject), "NONE");
    leave("a");
    bench_.wait([&] { return !shares_->stuck_dead_letters().empty(); });
    EXPECT_EQ(peers_.states[t_].start, Offset(0));
  }

  test::BrokerBench bench_{GetParam()};
  test::SharePeers peers_{bench_.world()};
  config::Properties given_;
  std::optional<Shares> shares_;
  TopicPartition t_;
  ports::ShareFetch request_;
};

INSTANTIATE_TEST_SUITE_P(Seeds, SharesTest, testing::Values(1, 2, 3));

TEST_P(SharesTest, LatestOffsetIsStoredAtOnce) {
  configure("share.auto.offset.reset", "latest");
  bench_.produce_many("t", 2);
  EXPECT_EQ(fetch("a"), "");
  EXPECT_EQ(peers_.states[t_].start, Offset(2));
}

TEST_P(SharesTest, DurationSkipsOlderRecords) {
  configure("share.auto.offset.reset", "by_duration:PT10S");
  bench_.produce("t");
  bench_.produce("u");
  bench_.world().run_for(20s);
  bench_.produce("t");
  EXPECT_EQ(fetch("a"), "1-1/1");
  EXPECT_EQ(fetch("a"), "");
}

TEST_P(SharesTest, LimitsHoldAcrossLanes) {
  ASSERT_NE(bench_.process().partitions().lane_of(t_), bench_.process().partitions().lane_of(bench_.id("u")));
  EXPECT_EQ(fetch("a"), "");
  bench_.produce_many("t", 3);
  bench_.produce_many("u", 4);
  request_.max_records = 5;
  EXPECT_EQ(fetch("a"), "0-2/1 0-1/1");
  request_.max_bytes = 1;
  EXPECT_EQ(fetch("a"), "2-2/1");
}

TEST_P(SharesTest, ConcurrentFetchesSplitABacklog) {
  bench_.produce_many("t", 600);
  request_.max_records = 300;
  const Pending a = begin_fetch("a"), b = begin_fetch("b");
  EXPECT_EQ((std::set{await(a), await(b)}), (std::set<std::string>{"0-299/1", "300-599/1"}));
}

TEST_P(SharesTest, RecordWakesOnlyTheLongestWaitingFetch) {
  const Pending a = waiting_fetch("a"), b = waiting_fetch("b"), c = waiting_fetch("c"),
                d = waiting_fetch("d");
  bench_.produce("t");
  EXPECT_EQ(await(a), "0-0/1");
  ack("a", 0, 0, AcknowledgeType::kRelease);
  EXPECT_EQ(await(b), "0-0/2");
  leave("b");
  EXPECT_EQ(await(c), "0-0/3");
  bench_.world().run_for(29s);
  EXPECT_EQ(*d, std::nullopt);
  EXPECT_EQ(await(d), "0-0/4");
  EXPECT_EQ(ack("c", 0, 0), "INVALID_RECORD_STATE");
}

TEST_P(SharesTest, AMemberHoldsOneLastAttemptOverAllLanes) {
  configure("share.delivery.count.limit", "2");
  EXPECT_EQ(fetch("a"), "");
  bench_.produce("t");
  bench_.produce_many("u", 3);
  EXPECT_EQ(fetch("a"), "0-0/1 0-2/1");
  leave("a");
  request_.partitions = {t_};
  EXPECT_EQ(fetch("b"), "0-0/2");
  request_.partitions.push_back(bench_.id("u"));
  const Pending ahead = waiting_fetch("b");
  EXPECT_EQ(fetch("c"), "0-0/2");
  ack("b", 0, 0);
  EXPECT_EQ(await(ahead), "1-1/2");
  EXPECT_EQ(await(waiting_fetch("b")), "2-2/2") << "after the lock has expired";
}

TEST_P(SharesTest, FetchOfAClosedSessionAcquiresNothing) {
  const Pending a = waiting_fetch("a");
  leave("a");
  bench_.produce("t");
  EXPECT_EQ(await(a), "");
  EXPECT_EQ(fetch("b"), "0-0/1");
}

TEST_P(SharesTest, MinBytesTakesNoLocksWhileItWaits) {
  request_.min_bytes = 100;
  bench_.produce("t");
  const Pending a = waiting_fetch("a");
  EXPECT_EQ(sample().at(0).acquired, 0);
  bench_.produce("u");
  EXPECT_EQ(await(a), "0-0/1 0-0/1");
  request_.max_wait = 1s;
  bench_.produce("t");
  EXPECT_EQ(fetch("a"), "1-1/1");
}

TEST_P(SharesTest, OneReadMeasuresForAllThatWaitForMinBytes) {
  request_.max_wait = 60s;
  request_.min_bytes = 100'000;
  std::vector<Pending> waiting;
  waiting.reserve(20);
  for (int i = 0; i < 20; ++i) waiting.push_back(waiting_fetch("m" + std::to_string(i)));
  request_.min_bytes = 100;
  const Pending last = waiting_fetch("last");
  bench_.produce("t");
  bench_.world().run_for(100ms);
  EXPECT_FALSE(*last);
  bench_.produce("u");
  EXPECT_EQ(await(last), "0-0/1 0-0/1") << "it has learnt the bytes of t without a read";
  EXPECT_TRUE(std::ranges::none_of(waiting, [](const Pending& each) { return each->has_value(); }));
}

TEST_P(SharesTest, BackoffDelaysRedelivery) {
  configure("share.delivery.backoff.ms", "3000");
  deliver(1);
  ack("a", 0, 0, AcknowledgeType::kRelease);
  EXPECT_EQ(fetch("a"), "");
  EXPECT_EQ(fetch("a"), "0-0/2");
}

TEST_P(SharesTest, AcknowledgementsShareWrites) {
  deliver(20);
  fetch("a");
  peers_.writes = 0;
  for (int offset = 0; offset < 20; ++offset) begin_ack("a", offset, offset, AcknowledgeType::kAccept);
  await_start(20);
  EXPECT_LE(peers_.writes, 2);
}

TEST_P(SharesTest, FailedWriteIsReportedAndRepeated) {
  deliver(1);
  peers_.state_error = ErrorCode::kCoordinatorNotAvailable;
  EXPECT_EQ(ack("a", 0, 0), "COORDINATOR_NOT_AVAILABLE");
  bench_.produce("t");
  const Pending a = waiting_fetch("a");
  peers_.state_error = ErrorCode::kNone;
  EXPECT_EQ(await(a), "1-1/1");
  await_start(1);
}

TEST_P(SharesTest, NewMemberFindsARecreatedGroup) {
  deliver(2);
  ack("a", 0, 1);
  peers_.states[t_] = {};
  EXPECT_EQ(fetch("b"), "0-1/1");
}

TEST_P(SharesTest, StaleStateEpochLoadsTheWindowAgain) {
  deliver(2);
  peers_.states[t_] = {.state_epoch = 2, .start = Offset(1)};
  EXPECT_EQ(ack("a", 0, 1), "NOT_LEADER_OR_FOLLOWER");
  EXPECT_EQ(fetch("a"), "1-1/1");
}

TEST_P(SharesTest, LocksOutlastANewEpochOfTheSameLeader) {
  deliver(1);
  const Pending b = waiting_fetch("b");
  bench_.change_topic("t");
  bench_.apply();
  bench_.produce("t");
  EXPECT_EQ(await(b), "1-1/1");
  EXPECT_EQ(ack("a", 0, 0), "NONE");
}

TEST_P(SharesTest, TheNextLeaderNoticesALossThatWasNotRewound) {
  const auto elect_twice = [&] {
    for (int i = 0; i < 2; ++i) bench_.change_topic("t");
    bench_.apply();
  };
  elect_twice();
  bench_.produce_many("t", 2);
  peers_.states[t_] = {.start = Offset(5), .leader_epoch = bench_.partition("t")->role().epoch()};
  peers_.rewind_result = Status(fail(ErrorCode::kCoordinatorNotAvailable));
  elect_twice();
  bench_.produce_many("t", 2);
  EXPECT_EQ(fetch("a"), "");
  elect_twice();
  peers_.rewind_result = Status();
  EXPECT_EQ(fetch("a"), "2-3/1");
}

TEST_P(SharesTest, ALeaderThatIsCutOffSendsAnIdleMemberAway) {
  const auto set_cut_off = [&](bool cut_off) {
    bench_.on_partition("t", [&](Partition& partition, io::Task done) {
      partition.role().set_cut_off(cut_off);
      done();
    });
  };
  const Pending a = waiting_fetch("a");
  set_cut_off(true);
  EXPECT_EQ(await(a), "NOT_LEADER_OR_FOLLOWER");
  EXPECT_EQ(fetch("a"), "NOT_LEADER_OR_FOLLOWER");
  set_cut_off(false);
  deliver(1);
}

TEST_P(SharesTest, DeletedTopicEndsWaitingFetches) {
  const Pending a = waiting_fetch("a");
  bench_.remove_topic("t");
  peers_.image = bench_.change().image;
  bench_.apply();
  EXPECT_EQ(await(a), "NOT_LEADER_OR_FOLLOWER");
  EXPECT_TRUE(sample().empty());
}

TEST_P(SharesTest, StartOffsetFollowsTheLogStart) {
  deliver(2);
  bench_.produce_many("t", 3);
  bench_.delete_records("t", Offset(4));
  leave("a");
  EXPECT_EQ(fetch("b"), "4-4/1");
  await_start(4);
}

TEST_P(SharesTest, DamageIsNotAGap) {
  bench_.produce_many("t", 3);
  const auto set_damage = [&](const std::vector<DamagedRange>& ranges) {
    bench_.on_partition("t", [&](Partition& partition, io::Task done) {
      partition.log().damage().set_listener([] {});  // no repair
      partition.log().damage().set_ranges(Offset(0), ranges);
      done();
    });
  };
  set_damage({{.first = Offset(0), .end = Offset(1), .end_byte = 73}});
  EXPECT_EQ(fetch("a"), "KAFKA_STORAGE_ERROR");
  set_damage({});
  EXPECT_EQ(fetch("a"), "0-2/1");
}

TEST_P(SharesTest, DamageInTheCachedTailCostsNoDelivery) {
  bench_.produce_many("t", 3);
  const auto set_letter_of_second_value = [&](std::string_view letter) {
    bench_.on_partition("t", [&](Partition& partition, io::Task done) {
      partition.log().damage().set_listener([] {});  // no repair
      const auto file =
          bench_.disk().open("/data/t-0/00000000000000000000.log", io::OpenMode::kReadWrite).value();
      EXPECT_TRUE(file->write_at(file->size().value() / 3 * 2 - 2, as_bytes(letter)));
      done();
    });
  };
  set_letter_of_second_value("X");
  EXPECT_EQ(fetch("a"), "0-0/1");
  EXPECT_EQ(fetch("a"), "KAFKA_STORAGE_ERROR");
  EXPECT_TRUE(bench_.partition("t")->log().damage().any());
  set_letter_of_second_value("e");
  EXPECT_EQ(fetch("a"), "1-2/1");
}

TEST_P(SharesTest, DeadLettersWaitForTheirTopic) {
  reject_without_topic();
  EXPECT_EQ(sample().at(0).archiving, 3);
  peers_.has_dead_letter_topic = true;
  await_start(3);
  EXPECT_EQ(peers_.letters, (std::vector<int64_t>{0, 1, 2}));
  EXPECT_TRUE(shares_->stuck_dead_letters().empty());
}

TEST_P(SharesTest, RemovingTheDeadLetterTopicSettingFreesTheWindow) {
  reject_without_topic();
  configure("errors.deadletterqueue.topic.name", "");
  await_start(3);
  bench_.wait([&] { return shares_->stuck_dead_letters().empty(); });
}

TEST_P(SharesTest, DeletedGroupIsNoLongerStuck) {
  reject_without_topic();
  peers_.state_error = ErrorCode::kInvalidRequest;
  bench_.wait([&] { return shares_->stuck_dead_letters().empty(); });
}

TEST_P(SharesTest, AgeRisesWithoutMembersUntilTheGroupIsDeleted) {
  deliver(1);
  ack("a", 0, 0);
  leave("a");
  EXPECT_EQ(sample().at(0).oldest_age_ms, 0);
  bench_.produce("t");
  sample();
  bench_.world().run_for(10min);
  peers_.state_error = ErrorCode::kInvalidRequest;
  EXPECT_EQ(sample().at(0).oldest_age_ms / 1000, 600);
  bench_.world().run_for(6min);
  EXPECT_TRUE(sample().empty());
}

TEST_P(SharesTest, AnAppendVisitsNoWindowWithoutMembers) {
  EXPECT_EQ(fetch("a"), "");
  leave("a");
  bench_.produce("t");
  bench_.world().run_for(100ms);
  const int before = peers_.image_reads;
  bench_.produce_many("t", 10);
  EXPECT_EQ(peers_.image_reads, before);
  EXPECT_EQ(fetch("b"), "0-10/1");
}

}  // namespace
}  // namespace moldau::delivery
