#include <gtest/gtest.h>
#include <malloc.h>

#include "tiered/catalog_state.h"
#include "tiered/testdata/samples.h"

namespace moldau::tiered::samples {
namespace {

using enum SegmentState;

TEST(SegmentTableTest, LookupsAgreeWithAScanOfEveryOffset) {
  const auto ours = epoch_history({{0, 0}, {2, 10}, {5, 22}}),
             discarded = epoch_history({{0, 0}, {2, 10}, {3, 25}});
  const std::vector<RemoteSegment> all = {segment(1, 0, 4, ours),        segment(2, 3, 12, ours),
                                          segment(3, 5, 6, ours),        segment(4, 13, 27, discarded),
                                          segment(5, 28, 90, discarded), segment(6, 20, 29, ours),
                                          segment(7, 1, 21, ours),       segment(8, 33, 35, ours)};
  for (unsigned chosen = 0; chosen < 1U << all.size(); ++chosen) {
    SegmentTable table;
    for (size_t i = 0; i < all.size(); ++i)
      table.put(in_state(all[i], (chosen >> i & 1U) != 0 ? kCopyFinished : kCopyStarted));
    std::optional<Offset> first, highest;
    Offset gap{40};
    for (Offset at{39}; at.value >= 0; --at.value) {
      bool covered = false;
      table.for_each([&](const RemoteSegment& each) {
        covered = covered || (each.state == kCopyFinished && each.epoch_at(at) == epoch_in_history(ours, at));
      });
      if (covered) first = at;
      if (!covered) gap = at;
      if (!highest) highest = first;
      ASSERT_EQ(table.find(ours, at) != nullptr, covered) << chosen;
      ASSERT_EQ(table.covered_until(ours, at), gap) << chosen;
      ASSERT_EQ(table.first_covered(ours, at), first) << chosen;
    }
    ASSERT_EQ(table.highest_offset(ours, Offset(100)), highest) << chosen;
  }
}

TEST(SegmentTableTest, EpochHistoryIgnoresEmptyEpochsAndDeletedRecords) {
  const RemoteSegment kafkas = segment(1, 0, 19, epoch_history({{0, 0}, {1, 10}, {2, 10}}));
  EXPECT_TRUE(kafkas.is_within(epoch_history({{0, 0}, {2, 10}}), Offset(20)));
  EXPECT_TRUE(kafkas.is_within(epoch_history({{2, 15}, {3, 20}}), Offset(20)));
  EXPECT_FALSE(kafkas.is_within(epoch_history({{0, 0}, {2, 10}}), Offset(19)));
  EXPECT_FALSE(kafkas.is_within(epoch_history({{0, 0}, {2, 10}, {3, 19}}), Offset(30)));
}

TEST(SegmentTableTest, ACommonEpochCoversTheOffsetsBeforeIt) {
  SegmentTable table;
  table.put(segment(1, 0, 19, epoch_history({{0, 0}, {1, 3}, {2, 5}})));
  EXPECT_EQ(table.covered_until(epoch_history({{0, 0}, {2, 10}}), Offset(7)), Offset(20));
  EXPECT_EQ(table.covered_until(epoch_history({{0, 0}, {2, 25}}), Offset(0)), Offset(20));
  EXPECT_EQ(table.covered_until(epoch_history({{2, 0}, {3, 15}}), Offset(0)), Offset(15));
  EXPECT_EQ(table.covered_until(epoch_history({{0, 0}, {3, 10}}), Offset(0)), Offset(3));
}

TEST(SegmentTableTest, ALastSegmentWithADiscardedEndDoesNotCountAsStored) {
  const auto former = epoch_history({{0, 0}}), ours = epoch_history({{0, 0}, {2, 17}});
  for (const RemoteSegment& later : {segment(3, 0, 16, ours), segment(3, 17, 25, ours)}) {
    SegmentTable table;
    table.put(segment(1, 0, 11, former));
    table.put(segment(2, 12, 19, former));
    EXPECT_EQ(table.covered_until(ours, Offset(0)), Offset(17));
    EXPECT_EQ(table.stored_until(ours, Offset(0)), Offset(12));
    table.put(later);
    EXPECT_EQ(table.stored_until(ours, Offset(0)), later.next_offset());
  }
}

TEST(CatalogStateTest, StatesOnlyAdvance) {
  const NamedPartition partition{"t", {}};
  CatalogState state;
  const auto after = [&](SegmentState next) {
    state.apply({next == kCopyStarted ? SegmentRecord::Kind::kSegment : SegmentRecord::Kind::kUpdate,
                 partition, in_state(segment(1, 0, 9), next)});
    const RemoteSegment* found = state.find(partition.id, segment(1, 0, 9).id);
    return found ? found->state : kDeleteFinished;
  };
  EXPECT_EQ(after(kCopyFinished), kDeleteFinished);
  EXPECT_EQ(after(kCopyStarted), kCopyStarted);
  for (const SegmentState next : {kCopyFinished, kCopyStarted, kDeleteFinished, kCopyFinished})
    EXPECT_EQ(after(next), kCopyFinished);
  const SegmentTable copy = state.table(partition.id);
  for (const SegmentState next : {kDeleteStarted, kCopyFinished}) EXPECT_EQ(after(next), kDeleteStarted);
  EXPECT_EQ(state.table(partition.id).finished_bytes(), 0);
  EXPECT_EQ(after(kDeleteFinished), kDeleteFinished);
  EXPECT_TRUE(state.tables().empty());
  EXPECT_EQ(copy.finished_bytes(), 100);
}

TEST(CatalogStateTest, SegmentNeedsAtMost260Bytes) {
  constexpr int32_t kSegments = 100'000, kPartitions = 1000;
  const auto allocated = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  const size_t before = allocated();
  CatalogState state;
  std::vector<SegmentTable> on_other_lanes(kPartitions);
  for (int32_t i = 0; i < kSegments; ++i) {
    const NamedPartition partition{"a-topic-with-a-long-name", {{1, 1}, PartitionId(i % kPartitions)}};
    state.put(partition, segment(static_cast<uint64_t>(i), i, i));
    on_other_lanes[static_cast<size_t>(i % kPartitions)] = state.table(partition.id);
  }
  if (allocated() == before) GTEST_SKIP() << "a sanitizer has replaced malloc";
  RecordProperty("bytes", static_cast<int>((allocated() - before) / kSegments));
  EXPECT_LE((allocated() - before) / kSegments, 260U);
}

}  // namespace
}  // namespace moldau::tiered::samples
