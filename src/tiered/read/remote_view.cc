#include "tiered/read/remote_view.h"

#include <algorithm>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "base/simulation_hooks.h"

namespace moldau::tiered {
namespace {

constexpr int kMaxOverlappingSegments = 1024;  // to look at

}  // namespace

std::vector<EpochEntry> epoch_history_of(const ports::EpochStarts& epochs) {
  std::vector<EpochEntry> epoch_history;
  epoch_history.reserve(epochs.size());
  for (const OffsetAndEpoch& start : epochs) epoch_history.push_back({start.epoch, start.offset});
  return epoch_history;
}

std::vector<const RemoteSegment*> segments_at(const SegmentTable& table, EpochHistory epoch_history,
                                              Offset offset) {
  const RemoteSegment* preferred = table.find(epoch_history, offset);
  if (!preferred) return {};
  std::vector<const RemoteSegment*> found{preferred};
  int left = kMaxOverlappingSegments;
  table.for_each_finished(offset, [&](const RemoteSegment& other) {
    if (other.id != preferred->id && other.start_offset <= offset &&
        other.agrees_until(epoch_history, offset) > offset)
      found.push_back(&other);
    return --left > 0;
  });
  return found;
}

Offset RemoteView::end_in_range(const RemoteSegment& segment, Offset from) const {
  const Offset end = std::min(segment.agrees_until(epoch_history_, from), end_);
  ASSERT(end > from, "SegmentHasOffset");
  return end;
}

RemoteView::Lookup<void> RemoteView::try_segments(
    Offset offset, const std::function<Lookup<void>(const RemoteSegment&)>& attempt) {
  const RemoteSegment* preferred = table_.find(epoch_history_, offset);
  if (!preferred) {  // the metadata or the replica's log start offset may lag
    met_hole_ = true;
    disputes_.examine(partition_, epoch_history_, offset);
    report_.note_hole(partition_, offset);
    return std::unexpected(OpenSegments::Miss{});
  }
  Lookup<void> result = attempt(*preferred);
  if (result || !result.error().damaged) return result;
  for (const RemoteSegment* other : segments_at(table_, epoch_history_, offset)) {
    if (other != preferred) result = attempt(*other);
    if (result || !result.error().damaged) break;
  }
  return result;
}

RemoteView::Lookup<RemoteView::Place> RemoteView::locate(Offset offset, std::optional<WallMs> timestamp,
                                                         bool use_time_index) {
  Place place{{}, offset, offset};
  while (!place.block && place.below < end_) {
    offset = place.below;
    damage_end_ = end_;
    bool skipped = false;
    const auto located = try_segments(offset, [&](const RemoteSegment& segment) {
      place = {{}, offset, end_in_range(segment, offset)};
      const Lookup<void> found = locate_in(segment, timestamp, use_time_index, place);
      if (found || !found.error().damaged) return found;
      const ports::DamagedObject* damage = report_.damage_at(segment.id, place.from);
      damage_end_ = std::min({damage_end_, place.below, damage ? Offset(damage->last_offset + 1) : end_});
      skipped = skipped || report_.is_skipped(damage);
      return found;
    });
    if (located) continue;
    if (!located.error().damaged) return std::unexpected(located.error());
    damage_end_ = std::min(damage_end_, next_segment_start(offset));
    if (!skipped || stops_at_skipped_) return std::unexpected(located.error());
    place = {{}, offset, damage_end_};
  }
  return place;
}

RemoteView::Lookup<void> RemoteView::locate_in(const RemoteSegment& segment, std::optional<WallMs> timestamp,
                                               bool use_time_index, Place& place) {
  if (timestamp && segment.max_timestamp < *timestamp) return {};
  // Skipped damage is not downloaded again. A read of a long range would never get to its end.
  if (report_.is_skipped(report_.damage_at(segment.id, place.from)))
    return std::unexpected(OpenSegments::Miss{.damaged = true});
  if (timestamp && use_time_index) {
    TRY_ASSIGN(const IndexSummary* summary, segments_.summary(partition_, segment, false));
    for (const TimeMark& mark : summary->times)
      if (mark.timestamp < *timestamp && mark.offset > place.from && mark.offset < place.below)
        place.mark = mark;
    if (place.mark) place.from = place.mark->offset;
  }
  TRY_ASSIGN(static_cast<OpenSegments::FoundBlock&>(place), segments_.block(partition_, segment, place.from));
  return {};
}

Offset RemoteView::next_segment_start(Offset offset) const {
  Offset next = end_;
  int left = kMaxOverlappingSegments;
  table_.for_each_finished(offset, [&](const RemoteSegment& segment) {
    if (segment.start_offset > offset) next = std::min(next, segment.start_offset);
    return --left > 0;
  });
  return next;
}

// Adds the aborts that the segment has in [from, below). True if every transaction of `records` has ended by then.
// A segment without aborts is read only if `wants_snapshot`, and the search goes on if that read fails.
RemoteView::Lookup<bool> RemoteView::add_aborted_in(const RemoteSegment& segment, Offset from, Offset below,
                                                    bool wants_snapshot, ports::RemoteRecords& records) {
  if (segment.txn_index_empty && !wants_snapshot) return false;
  const Lookup<IndexSummary*> summary = segments_.summary(partition_, segment, true);
  if (!summary && segment.txn_index_empty) return false;
  if (!summary) return std::unexpected(summary.error());
  const std::vector<AbortedTransaction>& aborted = *(*summary)->aborted;
  for (auto txn = std::ranges::lower_bound(aborted, from, {}, &AbortedTransaction::last_offset);
       txn != aborted.end() && txn->last_offset < below; ++txn)
    if (txn->first_offset < records.end) records.aborted.push_back({txn->producer_id, txn->first_offset});
  return below == segment.next_offset() && (*summary)->stable_end >= records.end;
}

// A transaction is indexed where it ends. A segment's producer snapshot tells whether any is still open.
RemoteView::Lookup<void> RemoteView::add_aborted(Offset from, ports::RemoteRecords& records) {
  constexpr int kSnapshotInterval = 64;  // among segments without aborts
  bool complete = false;
  Offset at = from;
  const RemoteSegment* previous = nullptr;
  for (int passed = 0; at < end_ && !complete; ++passed) {
    bool given_up = false;
    const auto searched = try_segments(at, [&](const RemoteSegment& segment) -> Lookup<void> {
      given_up = given_up || report_.is_given_up(segment.id);
      const Offset below = end_in_range(segment, at);
      const Lookup<bool> ended = add_aborted_in(segment, at, below, passed % kSnapshotInterval == 0, records);
      if (!ended) return std::unexpected(ended.error());
      complete = *ended || is_planted(PlantedBug::kIgnoresLaterAborts);
      if (passed > 0) reached<"tier: a transaction spans remote segments">();
      at = below;
      previous = &segment;
      return {};
    });
    if (searched) continue;
    if (!searched.error().damaged || !given_up || !previous) return searched;
    return abort_open_transactions(*previous, records);
  }
  records.aborts_may_be_local = !complete;
  return {};
}

// Their outcomes are lost with the next segment.
RemoteView::Lookup<void> RemoteView::abort_open_transactions(const RemoteSegment& segment,
                                                             ports::RemoteRecords& records) {
  TRY_ASSIGN(const IndexSummary* summary, segments_.summary(partition_, segment, false));
  if (!summary->open_transactions) return std::unexpected(OpenSegments::Miss{.damaged = true});
  for (const ports::AbortedRange& open : *summary->open_transactions)
    if (open.first_offset < records.end) records.aborted.push_back(open);
  return {};
}

WallMs RemoteView::max_timestamp() const {
  WallMs largest = -1;
  table_.for_each_finished(start_, [&](const RemoteSegment& segment) {
    if (segment.end_offset >= end_) return false;
    if (segment.start_offset >= start_ &&
        segment.agrees_until(epoch_history_, segment.start_offset) == segment.next_offset())
      largest = std::max(largest, segment.max_timestamp);
    return true;
  });
  return largest;
}

void RemoteView::forget_downloads() {
  table_.for_each_finished(start_, [&](const RemoteSegment& segment) {
    if (!segments_.is_loading(segment.id)) segments_.forget(segment.id);
    return true;
  });
}

void RemoteView::read_ahead(const Place& place, Offset read_end) {
  Offset next = place.below;
  segments_.read_ahead(place.key, read_end >= place.block->end, [&] {
    const RemoteSegment* segment = next < end_ ? table_.find(epoch_history_, next) : nullptr;
    if (segment) next = end_in_range(*segment, next);
    return segment;
  });
}

}  // namespace moldau::tiered
