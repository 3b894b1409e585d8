#include "tiered/segment_table.h"

#include <algorithm>

#include "base/assert.h"

namespace moldau::tiered {

void SegmentTable::put(RemoteSegment segment) {
  ASSERT(segment.is_valid(), "a table has only valid segments");
  const Key key{segment.end_offset, segment.id};
  if (const RemoteSegment* old = finished_.find(key)) finished_bytes_ -= old->size_bytes;
  finished_.erase(key);
  unfinished_.erase(key);
  if (segment.state == SegmentState::kCopyFinished) {
    finished_bytes_ += segment.size_bytes;
    max_span_ = std::max(max_span_, segment.end_offset - segment.start_offset);
    max_end_ = std::max(max_end_, segment.end_offset);
    finished_.set(key, std::move(segment));
  } else if (segment.state != SegmentState::kDeleteFinished) {
    unfinished_.set(key, std::move(segment));
  }
}

const RemoteSegment* SegmentTable::get(Offset end_offset, const Uuid& id) const {
  const Key key{end_offset, id};
  const RemoteSegment* found = finished_.find(key);
  return found ? found : unfinished_.find(key);
}

const RemoteSegment* SegmentTable::find(EpochHistory epoch_history, Offset offset) const {
  const RemoteSegment* found = nullptr;
  for_each_finished(offset, [&](const RemoteSegment& segment) {
    if (found && !found->lost && segment.end_offset > found->end_offset) return false;
    if (segment.agrees_until(epoch_history, offset) > offset &&
        (!found ||
         std::pair(!segment.lost, segment.event_timestamp) > std::pair(!found->lost, found->event_timestamp)))
      found = &segment;
    return segment.end_offset - max_span_ <= offset;
  });
  return found;
}

Offset SegmentTable::covered_until(EpochHistory epoch_history, Offset from) const {
  while (const RemoteSegment* segment = find(epoch_history, from))
    from = segment->agrees_until(epoch_history, from);
  return from;
}

Offset SegmentTable::stored_until(EpochHistory epoch_history, Offset from) const {
  Offset end = from;
  for (const RemoteSegment* segment = find(epoch_history, from); segment && !segment->lost;
       segment = find(epoch_history, from)) {
    from = segment->agrees_until(epoch_history, from);
    if (from == segment->next_offset()) end = from;
  }
  return end;
}

bool SegmentTable::covers(const RemoteSegment& segment) const {
  for (Offset at = segment.first_comparable(segment.epochs); at <= segment.end_offset;) {
    const RemoteSegment* other = find(segment.epochs, at);
    if (!other || other->lost) return false;
    at = other->agrees_until(segment.epochs, at);
  }
  return true;
}

const RemoteSegment* SegmentTable::find_longest(EpochHistory epoch_history, Offset offset) const {
  const RemoteSegment* found = nullptr;
  for_each_finished(offset, [&](const RemoteSegment& segment) {
    const Offset end = segment.agrees_until(epoch_history, offset);
    if (end > offset && (!found || end >= found->agrees_until(epoch_history, offset))) found = &segment;
    return segment.end_offset - max_span_ <= offset;
  });
  return found;
}

std::vector<RemoteSegment> SegmentTable::replacements(const RemoteSegment& segment) const {
  std::vector<RemoteSegment> found;
  for (Offset at = segment.first_comparable(segment.epochs); at <= segment.end_offset;) {
    const RemoteSegment* next = find_longest(segment.epochs, at);
    if (!next) return {};
    at = found.emplace_back(*next).agrees_until(segment.epochs, at);
  }
  while (!found.empty()) {
    const RemoteSegment* next = find_longest(found.back().epochs, found.back().end_offset);
    if (!next || next->end_offset == found.back().end_offset) break;
    found.push_back(*next);
  }
  return found;
}

std::optional<Offset> SegmentTable::first_covered(EpochHistory epoch_history, Offset from) const {
  std::optional<Offset> lowest;
  for_each_finished(from, [&](const RemoteSegment& segment) {
    const Offset first = std::max(from, segment.first_comparable(epoch_history));
    if (segment.agrees_until(epoch_history, first) > first && (!lowest || first < *lowest)) lowest = first;
    return !lowest || (*lowest > from && segment.end_offset - max_span_ < *lowest);
  });
  return lowest;
}

std::optional<Offset> SegmentTable::highest_offset(EpochHistory epoch_history, Offset log_end) const {
  // The map only iterates forward, so search ever longer tails.
  for (Offset from = max_end_;;) {
    Offset highest{-1};
    for_each_finished(from, [&](const RemoteSegment& segment) {
      const Offset first = segment.first_comparable(epoch_history);
      const Offset end = std::min(segment.agrees_until(epoch_history, first), log_end);
      if (end > first) highest = std::max(highest, end - int64_t{1});
      return true;
    });
    if (highest >= from || from.value <= 0) return highest.value < 0 ? std::nullopt : std::optional(highest);
    from = from - (std::max(max_span_, max_end_ - from) + 1);
  }
}

}  // namespace moldau::tiered
