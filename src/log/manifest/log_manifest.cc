#include "log/manifest/log_manifest.h"

#include <algorithm>

namespace moldau {

const ListedSegment* LogManifest::find(Offset base) const {
  const auto at = std::ranges::lower_bound(segments, base, {}, &ListedSegment::base);
  return at != segments.end() && at->base == base ? &*at : nullptr;
}

void LogManifest::add_synced(std::span<const ListedSegment> synced, Offset synced_end) {
  for (const ListedSegment& segment : synced) {
    const bool is_listed_with_more = segment.base >= synced_end && find(segment.base);
    if (!is_listed_with_more) merge(segment, segment.base + 1);
  }
  if (synced_end <= end) return;
  end = synced_end;
  truncated = false;
}

void LogManifest::add_header_sums(std::span<const ListedSegment> summed) {
  for (const ListedSegment& segment : summed)
    if (const ListedSegment* listed = find(segment.base);
        listed && listed->size == segment.size && !listed->header_sum)
      segments[static_cast<size_t>(listed - segments.data())].header_sum = segment.header_sum;
}

void LogManifest::truncate(Offset base, int64_t size, Offset new_end) {
  truncated = true;
  std::erase_if(segments, [&](const ListedSegment& segment) { return segment.base > base; });
  end = std::min(end, segments.empty() ? base : new_end);
  if (segments.empty()) segments.push_back({base});
  if (ListedSegment& last = segments.back(); last.base == base) last = {base, std::min(last.size, size)};
  state.log_start = std::min(state.log_start, new_end);
  state.local_start = std::min(state.local_start, new_end);
  if (state.cleaned_to) state.cleaned_to = std::min(*state.cleaned_to, new_end);
}

void LogManifest::merge(const ListedSegment& merged, Offset merged_end) {
  const auto from = [&](Offset base) {
    return std::ranges::lower_bound(segments, base, {}, &ListedSegment::base);
  };
  segments.insert(segments.erase(from(merged.base), from(merged_end)), merged);
}

void LogManifest::begin_restart(ListedState new_state, std::string producer_snapshot) {
  state = std::move(new_state);
  segments = {{state.local_start}};
  end = state.local_start;
  truncated = true;
  restart = std::move(producer_snapshot);
}

void LogManifest::unlist_deleted() {
  const auto after = std::ranges::upper_bound(segments, state.local_start, {}, &ListedSegment::base);
  if (after != segments.begin()) segments.erase(segments.begin(), after - 1);
}

bool only_grows(const LogManifest& before, const LogManifest& after) {
  if (before.segments.empty() || after.segments.empty() || after.end < before.end) return false;
  LogManifest grown = before;
  grown.end = after.end;
  grown.truncated = before.truncated && after.truncated;
  grown.segments.back().size = std::max(before.segments.back().size, after.segments.back().size);
  grown.segments.back().txn_sum = after.segments.back().txn_sum;
  grown.segments.back().header_sum = after.segments.back().header_sum;
  const auto is_new = [&](const EpochEntry& entry) { return entry.start >= before.end; };
  std::erase_if(grown.state.epochs, is_new);
  std::ranges::copy_if(after.state.epochs, std::back_inserter(grown.state.epochs), is_new);
  return grown == after;
}

}  // namespace moldau
