#include "log/damage/batch_judge.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

namespace moldau {
namespace {

TEST(BatchJudge, TrustsNeitherOfTwoOverlappingBatchesBetweenGaps) {
  BatchJudge judge({.base = Offset(21), .end = Offset(41)}, 0, {});
  ScannedBatch batch{};
  batch.frame.size = 100;
  for (const int64_t offset : {21, 28, 28, 40}) {
    batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  ASSERT_EQ(judge.ranges().size(), 1U);
  EXPECT_EQ(judge.ranges().front().first, Offset(22));
  EXPECT_EQ(judge.ranges().front().end, Offset(40));
}

TEST(BatchJudge, DoesNotBlameOnlyTheSecondOfTwoBatchesAtOneOffsetBehindAGap) {
  BatchJudge judge({.base = Offset(0), .end = Offset(10)}, 0, {});
  ScannedBatch batch{.frame = {.size = 100}};
  for (const int64_t offset : {3, 7, 7, 9}) {  // the second was 5
    batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  ASSERT_EQ(judge.ranges().size(), 1U);
  EXPECT_EQ(judge.ranges().front().first, Offset(4));
  EXPECT_EQ(judge.ranges().front().end, Offset(9));
}

TEST(BatchJudge, ALastBatchBehindDamageMustReachTheEndOfADenseSegment) {
  BatchJudge judge({.base = Offset(0), .end = Offset(10), .gapless_end = Offset(10)}, 0, {});
  ScannedBatch batch{.frame = {.size = 100}, .position = 100};
  batch.frame.magic = kMagic2;
  batch.frame.base_offset = batch.frame.last_offset = Offset(8);  // it was 9
  judge.add(batch);
  judge.finish(200);
  ASSERT_EQ(judge.ranges().size(), 1U);
  EXPECT_EQ(judge.ranges().front().end, Offset(10));
}

TEST(BatchJudge, DistrustsABaseOffsetThatAZeroedSectorHasLowered) {
  BatchJudge judge({.base = Offset(0), .end = Offset(5001)}, 0, {});
  ScannedBatch batch{.frame = {.size = 100}, .position = 505};
  judge.add_bad_bytes(0, "no batch begins there");
  for (const int64_t offset : {4000 & 0xff, 5000}) {
    batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  ASSERT_EQ(judge.ranges().size(), 1U);
  EXPECT_EQ(judge.ranges().front().end, Offset(5000));
}

TEST(BatchJudge, KeepsABatchBetweenDamageUnlessASectorEndsInItsOffset) {
  for (const int64_t position : {503, 490}) {
    BatchJudge judge({.base = Offset(0), .end = Offset(73)}, 0, {});
    ScannedBatch batch{.frame = {.size = 100}, .position = position};
    batch.frame.magic = kMagic2;
    batch.frame.base_offset = batch.frame.last_offset = Offset(71);
    judge.add(batch);
    judge.finish(700);
    EXPECT_EQ(judge.ranges().at(0).end, Offset(position == 503 ? 73 : 71));
  }
}

TEST(BatchJudge, NeighboursJudgeAnEpochBelowTheLogStartOffset) {
  JudgeRules rules{.base = Offset(0), .end = Offset(6)};
  rules.epochs.assign(LeaderEpoch(3), Offset(5));
  BatchJudge judge(rules, 0, {});
  ScannedBatch batch{.frame = {.size = 100}};
  for (const int32_t epoch : {1, 257, 1, 2, 3, 3}) {
    batch.frame.base_offset = batch.frame.last_offset = Offset(batch.position / batch.frame.size);
    batch.frame.leader_epoch = LeaderEpoch(epoch);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  ASSERT_EQ(judge.ranges().size(), 1U);
  EXPECT_EQ(judge.ranges()[0].first, Offset(1));
  EXPECT_EQ(judge.ranges()[0].end, Offset(2));
}

TEST(BatchJudge, ARaisedOffsetDoesNotVouchForTheRaisedOneBeforeIt) {
  for (const int64_t raised : {int64_t{18}, int64_t{1} << 49}) {
    BatchJudge judge({.gapless_end = Offset(5)}, 0, {});
    ScannedBatch batch{.frame = {.size = 100}};
    for (const int64_t offset : std::to_array<int64_t>({0, 9, raised, 3, 4})) {
      batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
      judge.add(batch);
      batch.position += batch.frame.size;
    }
    judge.finish(batch.position);
    EXPECT_EQ(judge.ranges().at(0).first, Offset(1));
    EXPECT_EQ(judge.next(), Offset(5));
  }
}

TEST(BatchJudge, TwoOverlappingWrongOffsetsSpareTheBatchesAfterThem) {
  for (const int64_t second : {0, 1, 3, 8}) {
    BatchJudge judge({.base = Offset(0), .end = Offset(12), .gapless_end = Offset(12)}, 0, {});
    ScannedBatch batch{.frame = {.size = 100}};
    for (const int64_t offset : std::to_array<int64_t>({8, second, 4, 6, 8, 10})) {
      batch.frame.base_offset = Offset(offset);
      batch.frame.last_offset = Offset(offset + 1);
      judge.add(batch);
      batch.position += batch.frame.size;
    }
    judge.finish(batch.position);
    ASSERT_EQ(judge.ranges().size(), 1U) << second;
    EXPECT_EQ(judge.ranges()[0].first, Offset(0));
    EXPECT_EQ(judge.ranges()[0].end, Offset(4));
  }
}

TEST(BatchJudge, ABatchWithAWrongEpochKeepsItsOffsetsFromALoweredOne) {
  JudgeRules rules{.base = Offset(0), .end = Offset(3), .gapless_end = Offset(3)};
  rules.epochs.assign(LeaderEpoch(0), Offset(0));
  BatchJudge judge(rules, 0, {});
  ScannedBatch batch{.frame = {.size = 100}};
  for (const int64_t offset : {0, 0, 2}) {
    batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
    batch.frame.leader_epoch = LeaderEpoch(batch.position == 0 ? 4 : 0);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  EXPECT_EQ(judge.ranges().at(0).end, Offset(2));
}

TEST(BatchJudge, TrustsNeitherOfTwoWrappersWhoseOffsetsFall) {
  BatchJudge judge({.base = Offset(0), .end = Offset(40)}, 0, {});
  ScannedBatch batch{.frame = {.size = 100}};
  batch.frame.magic = 1;
  batch.frame.wrapper = true;
  for (const int64_t offset : {9, 19, 13, 39}) {  // the third was 29
    batch.frame.base_offset = batch.frame.last_offset = Offset(offset);
    judge.add(batch);
    batch.position += batch.frame.size;
  }
  judge.finish(batch.position);
  EXPECT_EQ(judge.ranges().at(0).begin_byte, 100);
  EXPECT_EQ(judge.ranges().at(0).end_byte, 300);
}

constexpr int kSweptBatches = 7;
// The faults from 0 on flip that bit of the base offset.
constexpr int kBadHeader = -1, kOffsetBits = 6;

// `starts` has the base offset of each batch, and the end. `faults` is by batch.
void expect_only_intact_batches(const std::vector<int64_t>& starts, const std::map<int, int>& faults) {
  constexpr int64_t kBytes = 64;
  JudgeRules rules{.base = Offset(starts.front()), .gapless_end = Offset(starts.back())};
  rules.end = Offset(starts.back());
  std::vector<int> accepted;
  BatchJudge judge(rules, 0, {.on_batch = [&](const ScannedBatch& batch) {
                     accepted.push_back(static_cast<int>(batch.position / kBytes));
                   }});
  for (int i = 0; i < kSweptBatches; ++i) {
    const bool has_bad_bytes = faults.contains(i) && faults.at(i) < 0;
    ScannedBatch batch{.frame = {.size = kBytes}, .position = i * kBytes};
    batch.frame.magic = kMagic2;
    batch.frame.base_offset =
        Offset(starts[i] ^ (faults.contains(i) && !has_bad_bytes ? 1 << faults.at(i) : 0));
    batch.frame.last_offset = batch.frame.base_offset + (starts[i + 1] - starts[i] - 1);
    has_bad_bytes ? judge.add_bad_bytes(batch.position, "bad") : judge.add(batch);
  }
  judge.finish(kSweptBatches * kBytes);
  // Two faults may cost one intact neighbour.
  EXPECT_TRUE(std::ranges::none_of(accepted, [&](int i) { return faults.contains(i); }) &&
              std::ssize(accepted) >= kSweptBatches - (faults.size() == 1 ? 1 : 3))
      << testing::PrintToString(std::tuple(starts, faults, accepted));
}

void sweep_two_faults(const std::vector<int64_t>& starts) {
  for (int first = 0; first < kSweptBatches; ++first)
    for (int second = first; second < kSweptBatches; ++second)
      for (int one = kBadHeader; one < kOffsetBits; ++one)
        for (int other = kBadHeader; other < kOffsetBits && !testing::Test::HasFailure(); ++other)
          expect_only_intact_batches(starts, {{first, one}, {second, other}});
}

TEST(BatchJudge, NoTwoFaultsMoveABatchOfALogWithoutGaps) {
  for (const int64_t base : {0, 5, 8, 14})
    for (const int with_two_records : {0, 0b1111111, 0b0101010, 0b1010101, 0b0110011}) {
      std::vector starts{base};
      for (int i = 0; i < kSweptBatches; ++i)
        starts.push_back(starts.back() + 1 + ((with_two_records >> i) & 1));
      sweep_two_faults(starts);
    }
}

}  // namespace
}  // namespace moldau
