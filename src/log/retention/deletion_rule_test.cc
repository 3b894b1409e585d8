#include "log/retention/deletion_rule.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

// A tiered log's first segment exceeds its local limit, and in half of the cases the total one.
TEST(DeletionRule, EveryCombinationOfHolds) {
  for (unsigned bits = 0; bits < 1U << 11; ++bits) {
    const auto bit = [bits](int index) { return (bits >> index & 1) != 0; };
    const bool paused = bit(0), leads = bit(1), old = bit(2), has_remote_part = bit(3), active = bit(4),
               committed = bit(5), flushed = bit(6), full = bit(7), uploaded = bit(8), checked = bit(9),
               age_known = bit(10);
    const auto bound = [](bool passes) { return Offset(passes ? 20 : 19); };
    const LogOptions options{.retention_ms = 100,
                             .tiering = Tiering::kUploading,
                             .local_retention_ms = 10,
                             .cleanup_paused = paused};
    OldestSegment segment{.base = Offset(10), .end = Offset(20), .active = active};
    if (age_known) segment.age = {old ? 101 : 100, 11};
    const DeletionVerdict verdict = judge_deletion(options,
                                                   {Offset(has_remote_part ? 0 : 10),
                                                    bound(committed),
                                                    bound(flushed),
                                                    {bound(uploaded), Offset(0), bound(checked), leads},
                                                    full},
                                                   segment);
    const bool expires = age_known && old && leads && !paused && !has_remote_part;
    EXPECT_EQ(verdict.expires(), expires) << bits;
    EXPECT_EQ(verdict.hold == DeletionHold::kNone,
              age_known && !active && committed && (flushed || full) && (expires || (uploaded && checked)))
        << bits;
  }
}

TEST(DeletionRule, EveryCombinationOfHoldsOnTheRemotePartAndOnCompaction) {
  for (unsigned bits = 0; bits < 1U << 13; ++bits) {
    const auto bit = [bits](int index) { return (bits >> index & 1) != 0; };
    const TieringFacts topic{bit(0), bit(1), bit(2), bit(3), bit(4)};
    const CompactionFacts log{bit(5), bit(6), bit(7) ? std::optional(bit(8)) : std::nullopt};
    const bool deletes = bit(9), compacts = bit(10), consents = bit(11), paused = bit(12);
    LogOptions options{.retention_bytes = 1,
                       .cleanup_delete = deletes,
                       .cleanup_compact = compacts,
                       .remote_delete_on_disable = consents,
                       .cleanup_paused = paused};
    options.tiering = decide_tiering(options, topic);
    const bool keeps_all = topic.enabled || (topic.possible && (paused || (topic.recovered && !consents)));
    EXPECT_EQ(options.uploads(), topic.enabled && !topic.copy_disabled) << bits;
    EXPECT_EQ(options.tiered(), keeps_all) << bits;
    EXPECT_EQ(options.may_be_remote(), keeps_all || (topic.turned_off && !compacts)) << bits;
    const ExpiryLimits limits = expiry_limits(options);
    EXPECT_EQ(limits.ms >= 0 || limits.bytes >= 0, deletes && !paused) << bits;
    EXPECT_EQ(limits.deletes_on_disable, consents && !paused) << bits;
    EXPECT_EQ(judge_compaction(options, log) == DeletionHold::kNone,
              compacts && !paused && !log.damaged && log.clock_compared &&
                  !log.has_remote_segments.value_or(keeps_all || topic.turned_off))
        << bits;
  }
}

TEST(DeletionRule, OnlyCommittedBytesDeleteASegmentThatIsNotUploaded) {
  const LogOptions options{.retention_ms = -1, .retention_bytes = 50, .tiering = Tiering::kUploading};
  const DeletionBounds bounds{Offset(0), Offset(30), Offset(30), {.by_this_replica = true}};
  OldestSegment segment{
      .base = Offset(10), .end = Offset(20), .later_bytes = 90, .later_committed_bytes = 49};
  EXPECT_EQ(judge_deletion(options, bounds, segment).hold, DeletionHold::kUpload);
  ++segment.later_committed_bytes;
  EXPECT_EQ(judge_deletion(options, bounds, segment).hold, DeletionHold::kNone);
}

}  // namespace
}  // namespace moldau
