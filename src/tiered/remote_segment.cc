#include "tiered/remote_segment.h"

#include <algorithm>

namespace moldau::tiered {
namespace {

Lineage::iterator first_epoch_after(Lineage lineage, Offset offset) {
  return std::ranges::upper_bound(lineage, offset, {}, &EpochEntry::start);
}

}  // namespace

std::optional<LeaderEpoch> epoch_in_lineage(Lineage lineage, Offset offset) {
  const auto next = first_epoch_after(lineage, offset);
  return next == lineage.begin() ? std::nullopt : std::optional(std::prev(next)->epoch);
}

bool RemoteSegment::is_valid() const {
  const auto out_of_order = [](const EpochEntry& a, const EpochEntry& b) {
    return a.epoch >= b.epoch || a.start > b.start;
  };
  return start_offset.value >= 0 && start_offset <= end_offset && end_offset.value < INT64_MAX &&
         size_bytes >= 0 && !epochs.empty() &&
         std::ranges::adjacent_find(epochs, out_of_order) == epochs.end();
}

std::optional<LeaderEpoch> RemoteSegment::epoch_at(Offset offset) const {
  return offset < start_offset || offset > end_offset ? std::nullopt : epoch_in_lineage(epochs, offset);
}

Offset RemoteSegment::first_comparable(Lineage lineage) const {
  return lineage.empty() ? next_offset()
                         : std::max({start_offset, epochs.front().start, lineage.front().start});
}

Offset RemoteSegment::agrees_until(Lineage lineage, Offset from) const {
  if (!epoch_at(from) || !epoch_in_lineage(lineage, from)) return from;
  Offset end = next_offset();
  for (auto own = epochs.rbegin(); own != epochs.rend() && end > from; ++own) {
    const auto later = std::ranges::upper_bound(lineage, own->epoch, {}, &EpochEntry::epoch);
    if (later != lineage.begin() && std::prev(later)->epoch == own->epoch)
      return later == lineage.end() ? end : std::clamp(later->start, from, end);
    end = std::min(end, own->start);
  }
  return from;
}

bool RemoteSegment::is_within(Lineage lineage, Offset log_end) const {
  return !lineage.empty() && end_offset < log_end &&
         agrees_until(lineage, first_comparable(lineage)) > end_offset;
}

SegmentEpochs epochs_between(Lineage lineage, Offset start, Offset end) {
  SegmentEpochs epochs;
  if (const auto first = epoch_in_lineage(lineage, start)) epochs.push_back({*first, start});
  for (auto next = first_epoch_after(lineage, start); next != lineage.end() && next->start <= end; ++next)
    epochs.push_back(*next);
  return epochs;
}

}  // namespace moldau::tiered
