#include "log/manifest/load_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

namespace moldau {
namespace {

// Three segments of 100 bytes, up to offset 30. The first is deleted if the log starts at 10.
LogManifest three_segments(Offset start, bool truncated) {
  return {.state = {.log_start = start, .local_start = start},
          .segments = {{Offset(0), 100}, {Offset(10), 100}, {Offset(20), 100}},
          .end = Offset(30),
          .truncated = truncated};
}

std::vector<DirectoryFacts> all_directories() {
  std::vector<DirectoryFacts> all;
  for (unsigned present = 0; present < 16; ++present)
    for (const int64_t last_size : {50, 100, 150}) {
      DirectoryFacts& facts = all.emplace_back();
      for (int64_t i = 0; i < 4; ++i)
        if ((present >> i & 1U) != 0) facts.segments.push_back({Offset(10 * i), i == 2 ? last_size : 100});
    }
  const auto vary = [&]<class T>(T DirectoryFacts::*field,
                                 std::initializer_list<std::type_identity_t<T>> values) {
    for (DirectoryFacts facts : std::exchange(all, {}))
      for (const T& value : values) {
        facts.*field = value;
        all.push_back(facts);
      }
  };
  vary(&DirectoryFacts::clean_shutdown, {false, true});
  vary(&DirectoryFacts::only_copy, {false, true});
  vary(&DirectoryFacts::recovery_point, {std::nullopt, Offset(15), Offset(30), Offset(35)});
  vary(&DirectoryFacts::journaled_end, {Offset(0), Offset(33)});
  vary(&DirectoryFacts::witnessed_end, {Offset(0), Offset(38)});
  return all;
}

bool has_file(const DirectoryFacts& facts, Offset base) {
  return std::ranges::count(facts.segments, base, &ListedSegment::base) > 0;
}

void expect_lost_segments(const LogManifest& manifest, const DirectoryFacts& facts, const LoadPlan& plan) {
  for (const ListedSegment& listed : manifest.segments) {
    const bool is_missing = listed.base >= manifest.state.local_start && !has_file(facts, listed.base);
    const bool is_inner = !facts.segments.empty() && listed.base < facts.segments.back().base;
    const bool is_planned = std::ranges::count(plan.lost, listed.base) > 0;
    if (!is_missing || is_inner || facts.only_copy) ASSERT_EQ(is_planned, is_missing);
    if (is_missing) ASSERT_FALSE(plan.lost.empty());
  }
}

void expect_offsets(const LogManifest& manifest, const DirectoryFacts& facts, const LoadPlan& plan) {
  ASSERT_GE(plan.durable_end, manifest.end) << "listed records are never taken for a torn write";
  ASSERT_LE(plan.recovery_point, manifest.end) << "what is not listed is scanned";
  if (plan.trusts_files) {
    ASSERT_TRUE(facts.clean_shutdown && facts.segments.back() == manifest.segments.back());
    return;
  }
  ASSERT_GE(plan.durable_end, facts.journaled_end);
  ASSERT_EQ(plan.durable_end == Offset(38), facts.only_copy && facts.witnessed_end == Offset(38));
  if (manifest.truncated)
    ASSERT_NE(plan.durable_end, Offset(35)) << "the checkpoint may be from before the truncation";
}

TEST(LoadPlan, EveryDirectoryIsComparedWithItsManifest) {
  for (const DirectoryFacts& facts : all_directories())
    for (const int start : {0, 10})
      for (const bool truncated : {false, true}) {
        const LogManifest manifest = three_segments(Offset(start), truncated);
        const LoadPlan plan = plan_load(manifest, facts);
        ASSERT_EQ(plan.log_start, Offset(start));
        expect_lost_segments(manifest, facts, plan);
        expect_offsets(manifest, facts, plan);
        if (HasFailure()) return;
      }
}

TEST(LoadPlan, AnImportRaisesTheLogStartOnlyAsFarAsRetentionIsKnownToHaveCome) {
  for (const DirectoryFacts& facts : all_directories())
    for (const int deleted : {0, 10, 90}) {
      const LoadPlan plan = plan_load(
          import_manifest(facts, {.log_start = Offset(3), .deleted_below = Offset(deleted)}), facts);
      const Offset first = facts.segments.empty() ? Offset(0) : facts.segments.front().base;
      ASSERT_TRUE(plan.is_imported && plan.lost.empty());
      ASSERT_EQ(plan.log_start, std::max(Offset(3), std::min(Offset(deleted), first)));
      ASSERT_EQ(plan.trusts_files, facts.clean_shutdown);
      ASSERT_GE(plan.durable_end, facts.recovery_point.value_or(Offset(0)));
    }
}

}  // namespace
}  // namespace moldau
