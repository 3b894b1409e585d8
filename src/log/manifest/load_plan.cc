#include "log/manifest/load_plan.h"

#include <algorithm>
#include <utility>

namespace moldau {
namespace {

std::vector<Offset> lost_segments(const LogManifest& manifest, const DirectoryFacts& facts) {
  const Offset start = manifest.state.local_start;
  std::vector<Offset> lost;
  for (const ListedSegment& listed : manifest.segments) {
    const bool is_deleted = listed.base < start && manifest.end_of(listed) <= start;
    if (is_deleted || std::ranges::binary_search(facts.segments, listed.base, {}, &ListedSegment::base))
      continue;
    lost.push_back(listed.base);
    // If the last files are gone, the log ends in the first of them, and fetches the rest as a follower. The only copy keeps
    // them all, so that it gives out no offset twice.
    if (!facts.only_copy && (facts.segments.empty() || listed.base > facts.segments.back().base)) break;
  }
  return lost;
}

}  // namespace

LogManifest import_manifest(const DirectoryFacts& facts, ImportedClues clues) {
  // Absent files are no reason to raise the log start offset: as a leader, this log would make the others delete their copies.
  const Offset deleted =
      facts.segments.empty() ? Offset(0) : std::min(clues.deleted_below, facts.segments.front().base);
  return {.state = {.log_start = std::max(clues.log_start, deleted),
                    .cleaned_to = clues.cleaned_to,
                    .damage = std::move(clues.damage)},
          .end = std::min(facts.recovery_point.value_or(Offset(0)),
                          clues.truncating_to.value_or(kBeyondAnyOffset)),
          .truncated = clues.truncating_to.has_value()};
}

LoadPlan plan_load(const LogManifest& manifest, const DirectoryFacts& facts) {
  LoadPlan plan{.is_imported = manifest.segments.empty(),
                .log_start = manifest.state.log_start,
                .lost = lost_segments(manifest, facts)};
  const Offset checkpoint = facts.recovery_point.value_or(Offset(0));
  // A replica with an in-sync peer fetches damaged records again if they were never synced, because no file has their epochs.
  plan.known_end = plan.durable_end =
      std::max({manifest.end, manifest.truncated ? Offset(0) : checkpoint, facts.journaled_end,
                facts.only_copy ? facts.witnessed_end : Offset(0)});
  if (plan.is_imported) {
    plan.trusts_files = facts.clean_shutdown;
    plan.recovery_point = facts.recovery_point;
    if (plan.trusts_files) plan.durable_end = kBeyondAnyOffset;
    return plan;
  }
  const ListedSegment& last = manifest.segments.back();
  plan.trusts_files = facts.clean_shutdown && !facts.segments.empty() &&
                      facts.segments.back().base == last.base && facts.segments.back().size == last.size;
  plan.recovery_point = plan.trusts_files ? manifest.end : std::min(checkpoint, manifest.end);
  if (plan.trusts_files) plan.known_end = plan.durable_end = manifest.end;
  return plan;
}

}  // namespace moldau
