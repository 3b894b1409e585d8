#include "coordinator/share/state_shard.h"

#include <gtest/gtest.h>

#include <random>

#include "coordinator/share/state_batches.h"

namespace moldau::share_state {
namespace {

using Batches = std::vector<StateBatch>;
using Action = ShareStateAction;

StateBatch accepted(int64_t first, int64_t last) {
  return {Offset(first), Offset(last), DeliveryState::kAcknowledged, 1};
}

ShareState at_epochs(int32_t state_epoch, int32_t leader_epoch, int64_t start = 0, int32_t complete = 0,
                     Batches batches = {}) {
  return {state_epoch, LeaderEpoch(leader_epoch), Offset(start), complete, std::move(batches)};
}

struct Dice {
  explicit Dice(uint32_t seed) : random(seed) {}
  int32_t below(uint32_t limit) { return static_cast<int32_t>(random() % limit); }
  // Unordered, with overlaps and empty ranges, below offset 50.
  Batches batches() {
    Batches out(static_cast<size_t>(below(6)));
    for (StateBatch& batch : out) {
      const int32_t first = below(40);
      batch = {Offset(first), Offset(first + below(10) - 2), static_cast<DeliveryState>(below(5)),
               static_cast<int16_t>(below(3))};
    }
    return out;
  }
  std::mt19937 random;
};

struct LoggedShard {
  void append(const std::vector<CoordinatorRecord>& records) {
    for (const CoordinatorRecord& record : records) {
      EXPECT_TRUE(shard.replay(as_bytes(record.key), record.value_bytes(), Offset(std::ssize(log))));
      log.push_back(record);
    }
  }
  ErrorCode run(Action action, const ShareState& given) {
    const auto plan = shard.plan(action, key, given, {});
    if (plan && plan->record) append({*plan->record});
    return plan ? ErrorCode::kNone : plan.error().code;
  }
  const ShareState& state() const { return shard.entries().at(key).state; }

  SharePartitionKey key{"g", {Uuid{1, 1}, PartitionId(0)}};
  StateShard shard{3};
  std::vector<CoordinatorRecord> log;
};

TEST(ShareStateBatches, EachOffsetGetsItsHighestCountAndState) {
  for (uint32_t seed = 0; seed < 3000; ++seed) {
    Dice dice(seed);
    const Batches stored = dice.batches(), added = dice.batches();
    const Offset start(dice.below(20) - 1);
    std::map<Offset, std::pair<int16_t, DeliveryState>> by_offset;
    for (const Batches* batches : {&stored, &added})
      for (const StateBatch& batch : *batches)
        for (Offset at = std::max(batch.first, start); at <= batch.last; ++at)
          by_offset[at] = std::max(by_offset[at], std::pair(batch.delivery_count, batch.state));
    Batches expected;
    for (const auto& [at, value] : by_offset) {
      const auto before = by_offset.find(at - int64_t{1});
      if (before == by_offset.end() || before->second != value)
        expected.push_back({at, at, value.second, value.first});
      expected.back().last = at;
    }
    ASSERT_EQ(combine_batches(stored, added, start), expected) << seed;
  }
}

TEST(ShareStateBatches, ExtremeOffsetsAreClipped) {
  EXPECT_EQ(combine_batches(Batches{accepted(INT64_MIN, INT64_MAX)}, Batches{accepted(INT64_MAX, INT64_MAX)},
                            Offset(-1)),
            Batches{accepted(0, INT64_MAX - 1)});
}

TEST(ShareStateShard, StaleEpochsChangeNothing) {
  LoggedShard s;
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(0, 0)), ErrorCode::kInvalidRequest);
  s.run(Action::kInitialize, at_epochs(1, 0));
  s.run(Action::kRead, at_epochs(0, 5));
  s.run(Action::kInitialize, at_epochs(2, 0));
  EXPECT_EQ(s.run(Action::kRead, at_epochs(0, 4)), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(2, 4)), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(3, 5)), ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(1, 5)), ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(s.run(Action::kInitialize, at_epochs(1, 0)), ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(s.run(Action::kRead, at_epochs(0, 5)), ErrorCode::kNone);
  EXPECT_EQ(s.log.size(), 3U);
}

TEST(ShareStateShard, DelayedRequestsUndoNoProgress) {
  for (const int64_t initial : {-1, 0}) {
    LoggedShard s;
    s.run(Action::kInitialize, at_epochs(1, 0, initial));
    const ShareState progress = at_epochs(1, 0, 10, 2, {accepted(12, 13)});
    s.run(Action::kWrite, progress);
    EXPECT_EQ(s.run(Action::kWrite, at_epochs(1, 0, 5, 3, {accepted(6, 8)})), ErrorCode::kNone);
    EXPECT_EQ(s.run(Action::kInitialize, at_epochs(1, 0, initial)), ErrorCode::kNone);
    EXPECT_EQ(s.state(), progress);
    s.run(Action::kInitialize, at_epochs(2, 0, 0));
    EXPECT_EQ(s.state(), at_epochs(2, 0, 0));
  }
}

TEST(ShareStateShard, ASnapshotFollowsTheConfiguredNumberOfUpdates) {
  LoggedShard s;
  s.run(Action::kInitialize, at_epochs(1, 0));
  for (int64_t writes = 1; writes < 10; ++writes) {
    s.run(Action::kWrite, at_epochs(1, 0, writes));
    EXPECT_EQ(s.shard.first_needed(), Offset(writes - writes % 4));
  }
}

TEST(ShareStateShard, TheNumberOfBatchesIsLimited) {
  LoggedShard s;
  s.run(Action::kInitialize, at_epochs(1, 0));
  Batches many;
  for (int64_t at = 2; many.size() < kMaxStateBatches; at += 2) many.push_back(accepted(at, at));
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(1, 0, 0, 0, many)), ErrorCode::kNone);
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(1, 0, 0, 0, {accepted(0, 0)})), ErrorCode::kInvalidRequest);
  EXPECT_EQ(s.run(Action::kWrite, at_epochs(1, 0, 0, 0, {accepted(3, 3)})), ErrorCode::kNone);
}

TEST(ShareStateShard, EachPrunedLogReplaysToTheSameStates) {
  for (uint32_t seed = 0; seed < 60; ++seed) {
    Dice dice(seed);
    LoggedShard s;
    for (int32_t step = 0; step < 150; ++step) {
      s.key.partition = {Uuid{1, static_cast<uint64_t>(dice.below(2))}, PartitionId(dice.below(2))};
      const int32_t choice = dice.below(12);
      const ShareState given{step / 75, LeaderEpoch(step / 10 + dice.below(2)), Offset(dice.below(20) - 1),
                             dice.below(5), dice.batches()};
      s.run(choice < 4 ? static_cast<Action>(choice) : Action::kWrite, given);
      if (dice.below(10) == 0) s.append(s.shard.plan_cold_snapshots(s.shard.end(), 2, 0));
      if (dice.below(50) == 0)
        s.append(s.shard.plan_deleted_topics([](const Uuid& id) { return id.low == 0; }));

      LoggedShard pruned;
      pruned.append(
          {s.log.begin() + std::max<int64_t>(s.shard.first_needed().value - dice.below(4), 0), s.log.end()});
      ASSERT_EQ(pruned.shard.entries().size(), s.shard.entries().size()) << seed;
      for (const auto& [key, entry] : s.shard.entries())
        ASSERT_EQ(pruned.shard.entries().at(key).state, entry.state) << seed;
    }
    s.append(s.shard.plan_cold_snapshots(s.shard.end(), 4, 0));
    EXPECT_TRUE(s.shard.is_minimal()) << seed;
  }
}

}  // namespace
}  // namespace moldau::share_state
