#include "replication/repair/repair_piece.h"

#include <gtest/gtest.h>

#include "record/batch_builder.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

// Offsets 10 to 12 of leader epoch 3 are gone.
class RepairPieceTest : public testing::Test {
 protected:
  using Verdict = RepairPiece::Verdict;

  RepairPieceTest() { epochs_.assign(LeaderEpoch(3), Offset(0)); }

  static std::string batches(std::initializer_list<int64_t> offsets, BatchOptions options = {},
                             int32_t epoch = 3) {
    std::string out;
    for (const int64_t offset : offsets) {
      options.base_offset = Offset(offset);
      options.leader_epoch = LeaderEpoch(epoch);
      BatchBuilder builder(options);
      builder.add(1, as_bytes("key"), as_bytes("value"));
      out += builder.build();
    }
    return out;
  }
  RepairPiece plan(const std::string& records) {
    FetchedCopy copy = copy_;
    copy.records = as_bytes(records);
    return plan_piece(target_, source_, copy);
  }

  DamagedRange range_{.first = Offset(10), .end = Offset(13)};
  LeaderEpochs epochs_;
  RepairTarget target_{range_, epochs_, Offset(10), Offset(0), Offset(50), Offset(50)};
  RepairSource source_{.id = BrokerId(2)};
  FetchedCopy copy_{.high_watermark = Offset(50), .last_stable_offset = Offset(50)};
};

TEST_F(RepairPieceTest, TakesOnlyTheDamagedOffsets) {
  const RepairPiece piece = plan(batches({10, 11, 12, 13}));
  EXPECT_EQ(piece.verdict, Verdict::kUsable);
  EXPECT_EQ(piece.end, Offset(13));
  EXPECT_EQ(piece.batches, batches({10, 11, 12}));
}

TEST_F(RepairPieceTest, NoFlippedBitOfTheCopyIsTaken) {
  const std::string intact = batches({10, 11, 12, 13, 14});
  for (size_t bit = 0; bit < intact.size() * 8; ++bit) {
    std::string copy = intact;
    copy[bit / 8] = static_cast<char>(copy[bit / 8] ^ (1 << (bit % 8)));
    const RepairPiece piece = plan(copy);
    if (piece.verdict == Verdict::kUnusable) continue;
    const auto count = static_cast<size_t>(piece.end - Offset(10));
    ASSERT_EQ(piece.batches, intact.substr(0, count * intact.size() / 5)) << "bit " << bit;
  }
}

TEST_F(RepairPieceTest, StopsWhereTheCopyDiverges) {
  EXPECT_EQ(plan(batches({10}) + batches({11, 12}, {}, 4)).end, Offset(11));
  EXPECT_EQ(plan(batches({10, 11, 12}, {}, 2)).verdict, Verdict::kUnusable);
}

TEST_F(RepairPieceTest, AnInSyncCopyBringsAnEpochThatCompactionHasRemovedHere) {
  epochs_.assign(LeaderEpoch(5), target_.range.end);
  const std::string copy = batches({10, 11}) + batches({12}, {}, 4);
  EXPECT_EQ(plan(copy).batches, copy);
  source_.both_in_sync = false;
  EXPECT_EQ(plan(copy).end, Offset(12));
}

TEST_F(RepairPieceTest, TheEpochThatFollowsTheDamageNeedsNoInSyncCopy) {
  epochs_.assign(LeaderEpoch(5), target_.range.end);
  source_.in_sync = source_.both_in_sync = false;
  EXPECT_EQ(plan(batches({10, 11}) + batches({12}, {}, 5)).end, Offset(13));
}

TEST_F(RepairPieceTest, BeforeANewEpochAnOutOfSyncCopyMustBeCommitted) {
  epochs_.assign(LeaderEpoch(5), target_.range.end);
  source_.in_sync = source_.both_in_sync = false;
  for (const int64_t committed : {11, 12, 13}) {
    copy_.high_watermark = Offset(committed);
    EXPECT_EQ(plan(batches({10, 11, 12})).end, Offset(committed));
  }
}

TEST_F(RepairPieceTest, BatchesWithoutEpochMustBeCommitted) {
  copy_.high_watermark = Offset(12);
  EXPECT_EQ(plan(batches({10, 11, 12}, {}, -1)).end, Offset(12));
}

TEST_F(RepairPieceTest, GapsInAnUncompactedTopicAreTheLastResort) {
  EXPECT_EQ(plan(batches({10, 12})).end, Offset(11));
  EXPECT_EQ(plan(batches({12, 13})).verdict, Verdict::kHasGaps);
  source_.serves_repairs = false;
  EXPECT_EQ(plan(batches({12, 13})).verdict, Verdict::kUnusable);
}

TEST_F(RepairPieceTest, CompactedCopyEndsOnlyWhereALaterBatchProvesIt) {
  target_.compacts = true;
  EXPECT_EQ(plan(batches({11})).end, Offset(12));
  EXPECT_EQ(plan(batches({11, 20})).end, Offset(13));
  source_.in_sync = false;
  EXPECT_EQ(plan(batches({11, 20})).verdict, Verdict::kNotYet);
}

TEST_F(RepairPieceTest, UncoordinatedCopyMustBeCompactedAlike) {
  target_.compacts = target_.was_compacted = true;
  source_.coordinated = false;
  range_.end_byte = std::ssize(batches({11, 12}));
  EXPECT_EQ(plan(batches({10, 11, 12})).verdict, Verdict::kNotYet);
  EXPECT_EQ(plan(batches({12})).verdict, Verdict::kNotYet);
  EXPECT_EQ(plan(batches({11, 12})).verdict, Verdict::kUsable);
}

TEST_F(RepairPieceTest, AbortedRecordsDoNotReturnToACompactedLog) {
  target_.compacts = target_.was_compacted = true;
  const BatchOptions producer{.producer_id = ProducerId(7),
                              .producer_epoch = ProducerEpoch(0),
                              .base_sequence = 0,
                              .transactional = true};
  BatchOptions marker = producer;
  marker.control = true;
  const std::string kept = batches({11}, marker) + batches({12}, producer);
  copy_.aborted = {{ProducerId(7), Offset(5)}};
  const RepairPiece piece = plan(batches({10}, producer) + kept);
  ASSERT_EQ(piece.batches.substr(kBatchHeaderSize), kept);
  EXPECT_EQ(next_batch(as_bytes(piece.batches)).header().record_count(), 0);
  copy_.last_stable_offset = Offset(5);
  EXPECT_EQ(plan(batches({10}, producer)).verdict, Verdict::kNotYet);
}

}  // namespace
}  // namespace moldau
