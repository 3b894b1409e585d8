#include "tiered/remote_segment.h"

#include <algorithm>

namespace moldau::tiered {
namespace {

EpochHistory::iterator first_epoch_after(EpochHistory epoch_history, Offset offset) {
  return std::ranges::upper_bound(epoch_history, offset, {}, &EpochEntry::start);
}

}  // namespace

std::optional<LeaderEpoch> epoch_in_history(EpochHistory epoch_history, Offset offset) {
  const auto next = first_epoch_after(epoch_history, offset);
  return next == epoch_history.begin() ? std::nullopt : std::optional(std::prev(next)->epoch);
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
  return offset < start_offset || offset > end_offset ? std::nullopt : epoch_in_history(epochs, offset);
}

Offset RemoteSegment::first_comparable(EpochHistory epoch_history) const {
  return epoch_history.empty() ? next_offset()
                               : std::max({start_offset, epochs.front().start, epoch_history.front().start});
}

Offset RemoteSegment::agrees_until(EpochHistory epoch_history, Offset from) const {
  if (!epoch_at(from) || !epoch_in_history(epoch_history, from)) return from;
  Offset end = next_offset();
  for (auto own = epochs.rbegin(); own != epochs.rend() && end > from; ++own) {
    const auto later = std::ranges::upper_bound(epoch_history, own->epoch, {}, &EpochEntry::epoch);
    if (later != epoch_history.begin() && std::prev(later)->epoch == own->epoch)
      return later == epoch_history.end() ? end : std::clamp(later->start, from, end);
    end = std::min(end, own->start);
  }
  return from;
}

bool RemoteSegment::is_within(EpochHistory epoch_history, Offset log_end) const {
  return !epoch_history.empty() && end_offset < log_end &&
         agrees_until(epoch_history, first_comparable(epoch_history)) > end_offset;
}

SegmentEpochs epochs_between(EpochHistory epoch_history, Offset start, Offset end) {
  SegmentEpochs epochs;
  if (const auto first = epoch_in_history(epoch_history, start)) epochs.push_back({*first, start});
  for (auto next = first_epoch_after(epoch_history, start); next != epoch_history.end() && next->start <= end;
       ++next)
    epochs.push_back(*next);
  return epochs;
}

}  // namespace moldau::tiered
