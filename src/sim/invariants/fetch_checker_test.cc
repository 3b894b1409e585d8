#include "sim/invariants/fetch_checker.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

class FetchCheckerTest : public testing::Test {
 protected:
  using Result = ObservedFetch::Result;

  FetchCheckerTest() { set(0s, leader(5)); }

  static ReplicaState leader(int64_t end) {
    return {.role = ReplicaState::Role::kLeader,
            .leader_epoch = 3,
            .log_start = 0,
            .last_stable = end,
            .high_watermark = end,
            .log_end = end};
  }
  // The result of a fetch at offset 5, with one batch of 100 bytes if there are records.
  static Result up_to(int64_t end) {
    Result result{.log_start = 0, .last_stable = end, .high_watermark = end};
    if (end > 5) result.batches.push_back({5, end, 100});
    return result;
  }
  void set(Duration at, const ReplicaState& state) {
    timelines_.of(BrokerId(1), name_).record(Instant(at), state);
  }
  // A fetch at offset 5. Without a result it is incremental, and its response is empty.
  ObservedFetch fetch(Duration sent, Duration received, const std::optional<Result>& result) const {
    ObservedFetch observed{.broker = BrokerId(1),
                           .positions = {{name_, {.offset = 5, .leader_epoch = 3}}},
                           .incremental = !result,
                           .max_wait = 4s,
                           .sent = Instant(sent),
                           .received = Instant(received)};
    if (result) observed.results[name_] = *result;
    return observed;
  }
  // The first invariant that this fetch violates.
  std::string verdict(const ObservedFetch& observed) {
    report_ = {};
    checker_.check(observed);
    return report_.clean() ? "" : report_.violations().front().invariant;
  }

  PartitionName name_{"t", 0};
  ReplicaTimelines timelines_;
  InvariantReport report_;
  FetchChecker checker_{timelines_, report_};
};

TEST_F(FetchCheckerTest, AWaitEndsSoonAfterMinBytesAreReadable) {
  set(11s, leader(7));
  EXPECT_EQ(verdict(fetch(10s, 11500ms, up_to(7))), "");
  ObservedFetch late = fetch(10s, 14s, up_to(7));
  EXPECT_EQ(verdict(late), "missed record");
  late.min_bytes = 101;
  EXPECT_EQ(verdict(late), "");
  late.min_bytes = 100;
  late.healthy = false;
  EXPECT_EQ(verdict(late), "");
}

TEST_F(FetchCheckerTest, AWaitEndsAtMaxWaitOrWithAnError) {
  EXPECT_EQ(verdict(fetch(10s, 14s, up_to(5))), "");
  EXPECT_EQ(verdict(fetch(10s, 16s, up_to(5))), "missed record");
  set(21s, {});
  const Result error{.error = ErrorCode::kNotLeaderOrFollower};
  EXPECT_EQ(verdict(fetch(20s, 21100ms, error)), "");
  EXPECT_EQ(verdict(fetch(20s, 24s, error)), "stale fetch");
  EXPECT_EQ(verdict(fetch(30s, 34s, Result{.error = ErrorCode::kUnknownTopicOrPartition})), "");
}

TEST_F(FetchCheckerTest, ASessionReportsChangesFromBeforeTheRequest) {
  EXPECT_EQ(verdict(fetch(9s, 9s, std::nullopt)), "stale fetch");  // never reported
  EXPECT_EQ(verdict(fetch(10s, 10s, up_to(5))), "");
  ReplicaState trimmed = leader(5);
  trimmed.log_start = 2;
  set(11s, trimmed);
  EXPECT_EQ(verdict(fetch(11010ms, 11011ms, std::nullopt)), "");
  ObservedFetch later = fetch(11100ms, 11101ms, std::nullopt);
  EXPECT_EQ(verdict(later), "stale fetch");
  later.lanes_ran = later.healthy = false;
  EXPECT_EQ(verdict(later), "");
}

TEST_F(FetchCheckerTest, ErrorsAreCurrentAndRepeated) {
  const Result error{.error = ErrorCode::kFencedLeaderEpoch};
  EXPECT_EQ(verdict(fetch(10s, 10s, error)), "stale fetch");
  ReplicaState reelected = leader(5);
  reelected.leader_epoch = 4;
  set(11s, reelected);
  EXPECT_EQ(verdict(fetch(12s, 12s, up_to(5))), "stale fetch");
  EXPECT_EQ(verdict(fetch(12s, 12s, error)), "");
  EXPECT_EQ(verdict(fetch(13s, 13s, std::nullopt)), "stale fetch");
}

TEST_F(FetchCheckerTest, RecordsMatchTheOffsetAndTheIsolationLevel) {
  ReplicaState open = leader(9);
  open.last_stable = 5;
  set(1s, open);
  Result result = up_to(9);
  result.last_stable = 5;
  ObservedFetch observed = fetch(10s, 10s, result);
  EXPECT_EQ(verdict(observed), "");
  observed.read_committed = true;
  EXPECT_EQ(verdict(observed), "stale fetch");
  observed.results[name_].batches.clear();
  EXPECT_EQ(verdict(observed), "");
  observed.read_committed = false;
  EXPECT_EQ(verdict(observed), "missed record");
  observed.results[name_].batches = {{3, 5, 100}};
  EXPECT_EQ(verdict(observed), "stale fetch");
}

TEST_F(FetchCheckerTest, APartitionThatIsLeftOverGetsItsTurn) {
  const PartitionName other{"t", 1};
  timelines_.of(BrokerId(1), other).record(Instant(1s), leader(7));
  set(1s, leader(7));
  ObservedFetch observed = fetch(10s, 10s, up_to(7));
  observed.results[name_].batches.clear();
  observed.positions[other] = {.offset = 5};
  observed.results[other] = up_to(7);
  EXPECT_EQ(verdict(observed), "missed record");
  observed.size_limited = true;
  EXPECT_EQ(verdict(observed), "");
  observed.incremental = true;
  observed.results.erase(name_);
  EXPECT_EQ(verdict(observed), "");
  EXPECT_EQ(verdict(observed), "missed record");
}

}  // namespace
}  // namespace moldau::sim
