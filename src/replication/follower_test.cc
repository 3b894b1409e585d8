#include "replication/follower.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

using State = Follower::State;
using FollowerStep = Follower::Step;
using What = RestartPoint::What;

const LeaderEpoch e2{2}, e3{3}, e4{4};
constexpr Duration kBackoff = std::chrono::seconds(1);
const Instant kAnsweredAt{std::chrono::hours(1)};

LogPosition at(int64_t end, LeaderEpoch epoch = e2) {
  return {Offset(end), epoch, Offset(0)};
}
Follower::Answer answer(LeaderEpoch epoch, int64_t offset, ErrorCode error = ErrorCode::kNone,
                        bool diverging = false) {
  return {epoch, Offset(offset), error, diverging};
}

TEST(Follower, FetchesOnFromWhereItHasAppended) {
  Follower it(e3, at(10));
  EXPECT_EQ(it.on_answer(answer(e3, 10), kAnsweredAt, kBackoff), FollowerStep::kAppend);
  EXPECT_FALSE(it.ready(kAnsweredAt));
  it.on_log(e3, at(15, e3), ErrorCode::kNone, kAnsweredAt, kBackoff);
  EXPECT_TRUE(it.ready(kAnsweredAt));
  EXPECT_EQ(it.position(), at(15, e3));
}

TEST(Follower, AcknowledgesOnlyWhatIsSynced) {
  Follower it(e3, at(10));
  const auto append = [&](int64_t from, int64_t to) {
    ASSERT_EQ(it.on_answer(answer(e3, from), kAnsweredAt, kBackoff), FollowerStep::kAppend);
    it.on_log(e3, {.end = Offset(to), .durable = false, .is_syncing = true}, ErrorCode::kNone, kAnsweredAt,
              kBackoff);
  };
  append(10, 15);
  append(15, 20);
  it.on_synced(e2, Offset(20));
  EXPECT_EQ(it.synced_end(), Offset(10));
  it.on_synced(e3, Offset(15));
  EXPECT_EQ(it.synced_end(), Offset(15));
  EXPECT_TRUE(it.awaits_sync());

  ASSERT_EQ(it.on_answer(answer(e3, 20, ErrorCode::kNone, true), kAnsweredAt, kBackoff),
            FollowerStep::kTruncate);
  it.on_log(e3, at(12), ErrorCode::kNone, kAnsweredAt, kBackoff);
  append(12, 18);
  EXPECT_EQ(it.synced_end(), Offset(12));
  it.on_synced(e3, Offset(18));
  EXPECT_FALSE(it.awaits_sync());
}

TEST(Follower, AnswersToOtherQuestionsChangeNothing) {
  Follower it(e3, at(10));
  EXPECT_EQ(it.on_answer(answer(e2, 10), kAnsweredAt, kBackoff), FollowerStep::kNone);
  EXPECT_EQ(it.on_answer(answer(e3, 9, ErrorCode::kOffsetOutOfRange), kAnsweredAt, kBackoff),
            FollowerStep::kNone);
  EXPECT_TRUE(it.ready(kAnsweredAt));
  ASSERT_EQ(it.on_answer(answer(e3, 10), kAnsweredAt, kBackoff), FollowerStep::kAppend);
  EXPECT_EQ(it.on_answer(answer(e3, 10), kAnsweredAt, kBackoff), FollowerStep::kNone);  // busy
  it.start(e4, at(12));
  it.on_log(e3, at(15), ErrorCode::kNone, kAnsweredAt, kBackoff);  // of the former epoch
  EXPECT_EQ(it.position(), at(12));
  EXPECT_TRUE(it.ready(kAnsweredAt));
}

TEST(Follower, TruncatesWhereTheLogsDiverge) {
  Follower it(e3, at(10));
  EXPECT_EQ(it.on_answer(answer(e3, 10, ErrorCode::kNone, true), kAnsweredAt, kBackoff),
            FollowerStep::kTruncate);
  it.on_log(e3, at(6, e2), ErrorCode::kNone, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.position().end, Offset(6));
}

TEST(Follower, ErrorsAreTriedAgainAfterAWhile) {
  for (ErrorCode error :
       {ErrorCode::kNotLeaderOrFollower, ErrorCode::kUnknownLeaderEpoch, ErrorCode::kUnknownTopicId,
        ErrorCode::kInconsistentTopicId, ErrorCode::kUnknownTopicOrPartition, ErrorCode::kKafkaStorageError,
        ErrorCode::kUnknownServerError}) {
    Follower it(e3, at(10));
    EXPECT_EQ(it.on_answer(answer(e3, 10, error), kAnsweredAt, kBackoff), FollowerStep::kNone);
    EXPECT_FALSE(it.ready(kAnsweredAt));
    EXPECT_TRUE(it.ready(kAnsweredAt + kBackoff)) << error_name(error);
  }
  Follower it(e3, at(10));
  it.on_lost(kAnsweredAt, kBackoff);
  EXPECT_EQ(it.not_before(), kAnsweredAt + kBackoff);
}

TEST(Follower, ALeaderThatDoesNotKnowYetIsAskedAgainSoonAndLessAndLessOften) {
  using std::chrono::milliseconds;
  Follower it(e3, at(10));
  const auto pause = [&](ErrorCode error) {
    it.on_answer(answer(e3, 10, error), kAnsweredAt, kBackoff);
    return it.not_before() - kAnsweredAt;
  };
  for (const int ms : {20, 40, 80}) EXPECT_EQ(pause(ErrorCode::kNotLeaderOrFollower), milliseconds(ms));
  for (int i = 0; i < 100; ++i) EXPECT_LE(pause(ErrorCode::kUnknownLeaderEpoch), kBackoff);
  EXPECT_EQ(pause(ErrorCode::kUnknownTopicId), kBackoff);
  Follower other(e3, at(10));
  other.on_answer(answer(e3, 10, ErrorCode::kKafkaStorageError), kAnsweredAt, kBackoff);
  EXPECT_EQ(other.not_before() - kAnsweredAt, kBackoff) << "it knows";
}

TEST(Follower, FencedItWaitsForTheMetadata) {
  Follower it(e3, at(10));
  EXPECT_EQ(it.on_answer(answer(e3, 10, ErrorCode::kFencedLeaderEpoch), kAnsweredAt, kBackoff),
            FollowerStep::kNone);
  EXPECT_EQ(it.state(), State::kStopped);
  EXPECT_FALSE(it.ready(kAnsweredAt + 100 * kBackoff));
  it.start(e4, at(10));
  EXPECT_TRUE(it.ready(kAnsweredAt));
}

TEST(Follower, OutOfRangeItAsksWhereTheLeadersLogLies) {
  Follower it(e3, at(10));
  EXPECT_EQ(it.on_answer(answer(e3, 10, ErrorCode::kOffsetOutOfRange), kAnsweredAt, kBackoff),
            FollowerStep::kAskRange);
  EXPECT_EQ(it.on_leader_range(e2, ErrorCode::kNone, kAnsweredAt, kBackoff), FollowerStep::kNone);
  EXPECT_EQ(it.on_leader_range(e3, ErrorCode::kNone, kAnsweredAt, kBackoff), FollowerStep::kRestart);
  it.on_log(e3, at(40), ErrorCode::kNone, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.position().end, Offset(40));

  ASSERT_EQ(it.on_answer(answer(e3, 40, ErrorCode::kOffsetOutOfRange), kAnsweredAt, kBackoff),
            FollowerStep::kAskRange);
  EXPECT_EQ(it.on_leader_range(e3, ErrorCode::kNotLeaderOrFollower, kAnsweredAt, kBackoff),
            FollowerStep::kNone);
  EXPECT_TRUE(it.ready(kAnsweredAt + kBackoff));
  ASSERT_EQ(it.on_answer(answer(e3, 40, ErrorCode::kOffsetOutOfRange), kAnsweredAt + kBackoff, kBackoff),
            FollowerStep::kAskRange);
  it.on_leader_range(e3, ErrorCode::kFencedLeaderEpoch, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.state(), State::kStopped);
}

TEST(Follower, WhatCouldNotBeAppendedIsFetchedAgain) {
  for (ErrorCode error :
       {ErrorCode::kCorruptMessage, ErrorCode::kInvalidRecord, ErrorCode::kKafkaStorageError}) {
    Follower it(e3, at(10));
    ASSERT_EQ(it.on_answer(answer(e3, 10), kAnsweredAt, kBackoff), FollowerStep::kAppend);
    it.on_log(e3, at(0), error, kAnsweredAt, kBackoff);
    EXPECT_FALSE(it.ready(kAnsweredAt));
    EXPECT_TRUE(it.ready(kAnsweredAt + kBackoff)) << error_name(error);
    EXPECT_EQ(it.position(), at(10));
  }
  Follower it(e3, at(10));
  ASSERT_EQ(it.on_answer(answer(e3, 10), kAnsweredAt, kBackoff), FollowerStep::kAppend);
  it.on_log(e3, at(0), ErrorCode::kNotLeaderOrFollower, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.state(), State::kStopped);
}

TEST(Follower, StartedInTheSameEpochItGoesOn) {
  Follower it(e3, at(10));
  ASSERT_EQ(it.on_answer(answer(e3, 10), kAnsweredAt, kBackoff), FollowerStep::kAppend);
  it.start(e3, at(10));
  EXPECT_EQ(it.state(), State::kBusy);
}

TEST(Follower, TruncationOffset) {
  const auto own = [](LeaderEpoch epoch, int64_t end) { return std::optional(EpochEnd{epoch, Offset(end)}); };
  const EpochEnd leader{e3, Offset(20)};
  // Both have the epoch: what both have of it stays.
  EXPECT_EQ(truncation_offset(leader, own(e3, 30), Offset(40)), Offset(20));
  EXPECT_EQ(truncation_offset(leader, own(e3, 15), Offset(40)), Offset(15));
  EXPECT_EQ(truncation_offset(leader, own(e3, 30), Offset(18)), Offset(18));
  // This log has an earlier one in its place: all behind that goes, and the leader is asked again.
  EXPECT_EQ(truncation_offset(leader, own(e2, 12), Offset(40)), Offset(12));
  EXPECT_EQ(truncation_offset(leader, own(e2, 25), Offset(40)), Offset(25));
  // It has none that early.
  EXPECT_EQ(truncation_offset(leader, std::nullopt, Offset(40)), Offset(20));
  EXPECT_EQ(truncation_offset(leader, std::nullopt, Offset(10)), Offset(10));
}

TEST(Follower, RestartPoint) {
  EXPECT_EQ(restart_point({Offset(0), Offset(8)}, Offset(10)), (RestartPoint{What::kTruncate, Offset(8)}));
  EXPECT_EQ(restart_point({Offset(12), Offset(30)}, Offset(10)),
            (RestartPoint{What::kStartOver, Offset(12)}));
  EXPECT_EQ(restart_point({Offset(5), Offset(30)}, Offset(10)), (RestartPoint{What::kKeep, Offset(10)}));
  EXPECT_EQ(restart_point({Offset(10), Offset(10)}, Offset(10)), (RestartPoint{What::kKeep, Offset(10)}));
}

TEST(Follower, ItsHighWatermarkIsTheLeadersWithinItsOwnLog) {
  EXPECT_EQ(follower_high_watermark(Offset(15), Offset(5), Offset(10)), Offset(10));
  EXPECT_EQ(follower_high_watermark(Offset(8), Offset(5), Offset(10)), Offset(8));
  EXPECT_EQ(follower_high_watermark(Offset(3), Offset(5), Offset(10)), Offset(5));
}

TEST(Follower, LogWithoutEpochsClaimsEpoch0UntilTheLeaderHasCheckedIt) {
  EXPECT_EQ(Follower(e3, at(0, kNoLeaderEpoch)).last_fetched_epoch(), kNoLeaderEpoch) << "empty";
  EXPECT_EQ(Follower(e3, at(10)).last_fetched_epoch(), e2);

  Follower it(e3, at(10, kNoLeaderEpoch));
  it.on_answer(answer(e3, 10, ErrorCode::kNotLeaderOrFollower), kAnsweredAt, kBackoff);
  ASSERT_EQ(it.on_answer(answer(e3, 10, ErrorCode::kNone, true), kAnsweredAt, kBackoff),
            FollowerStep::kTruncate);
  it.on_log(e3, {}, ErrorCode::kKafkaStorageError, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.last_fetched_epoch(), LeaderEpoch(0)) << "the truncation failed";
  ASSERT_EQ(it.on_answer(answer(e3, 10, ErrorCode::kNone, true), kAnsweredAt, kBackoff),
            FollowerStep::kTruncate);
  it.on_log(e3, at(8, kNoLeaderEpoch), ErrorCode::kNone, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.last_fetched_epoch(), kNoLeaderEpoch);

  it.start(e4, at(8, kNoLeaderEpoch));
  EXPECT_EQ(it.last_fetched_epoch(), LeaderEpoch(0));
  ASSERT_EQ(it.on_answer(answer(e4, 8), kAnsweredAt, kBackoff), FollowerStep::kAppend);
  it.on_log(e4, at(9, e4), ErrorCode::kNone, kAnsweredAt, kBackoff);
  EXPECT_EQ(it.last_fetched_epoch(), e4);
}

}  // namespace
}  // namespace moldau
