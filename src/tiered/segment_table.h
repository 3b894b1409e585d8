// SegmentTable: the remote segments of one partition, ordered by end offset. Segments may overlap, because replicas roll at
// different offsets, and may belong to a discarded epoch history.
//
// A copy takes constant time and shares the memory. Different copies may be used on different lanes. A pointer into a table is
// valid until that copy changes or is destroyed.
#pragma once
#include <optional>
#include <utility>

#include "base/persistent_map.h"
#include "tiered/remote_segment.h"

namespace moldau::tiered {

class SegmentTable {
 public:
  // Adds or replaces the segment. The state kDeleteFinished removes it.
  void put(RemoteSegment segment);
  // In any state.
  const RemoteSegment* get(Offset end_offset, const Uuid& id) const;

  bool empty() const { return finished_.empty() && unfinished_.empty(); }
  size_t finished_count() const { return finished_.size(); }
  size_t unfinished_count() const { return unfinished_.size(); }
  int64_t finished_bytes() const { return finished_bytes_; }  // of all epoch histories

  // A finished segment that has `offset` in this epoch history, or nullptr. It prefers one that is not lost, and the later of two uploads.
  const RemoteSegment* find(EpochHistory epoch_history, Offset offset) const;
  // The first offset from `from` on that no finished segment has in this epoch history. Linear in the segments that it passes.
  Offset covered_until(EpochHistory epoch_history, Offset from) const;
  // The same without lost segments, and without last ones whose end was discarded: a restore needs a segment's end state.
  Offset stored_until(EpochHistory epoch_history, Offset from) const;
  // True if finished segments that are not lost have all records of `segment`.
  bool covers(const RemoteSegment& segment) const;
  // Finished segments that together have all records of `segment`, and those that overlap their end, in order.
  // Empty unless covers().
  std::vector<RemoteSegment> replacements(const RemoteSegment& segment) const;
  // The lowest offset from `from` on that a finished segment has in this epoch history.
  std::optional<Offset> first_covered(EpochHistory epoch_history, Offset from) const;
  // The highest offset below `log_end` that a finished segment has in this epoch history. There may be gaps below it.
  std::optional<Offset> highest_offset(EpochHistory epoch_history, Offset log_end) const;

  // The finished segments that end at or after `from`, until `visit(segment)` returns false.
  template <class Visit>
  void for_each_finished(Offset from, Visit visit) const {
    finished_.for_each_from(Key{from, {}},
                            [&](const Key&, const RemoteSegment& segment) { return visit(segment); });
  }
  // The segments in the states kCopyStarted and kDeleteStarted.
  template <class Visit>
  void for_each_unfinished(Visit visit) const {
    unfinished_.for_each([&](const Key&, const RemoteSegment& segment) { visit(segment); });
  }
  template <class Visit>
  void for_each(Visit visit) const {
    finished_.for_each([&](const Key&, const RemoteSegment& segment) { visit(segment); });
    for_each_unfinished(visit);
  }
  // The segments that are finished in `before` but not here. The time depends on the number of changes.
  template <class Visit>
  void for_each_removed_since(const SegmentTable& before, Visit visit) const {
    Map::for_each_difference(before.finished_, finished_,
                             [&](const Key&, const RemoteSegment* old, const RemoteSegment* now) {
                               if (old && !now) visit(*old);
                             });
  }
  template <class Visit>
  void for_each_lost_since(const SegmentTable& before, Visit visit) const {
    Map::for_each_difference(before.finished_, finished_,
                             [&](const Key&, const RemoteSegment* old, const RemoteSegment* now) {
                               if (old && now && now->lost && !old->lost) visit(*now);
                             });
  }

 private:
  using Key = std::pair<Offset, Uuid>;
  using Map = PersistentMap<Key, RemoteSegment>;

  const RemoteSegment* find_longest(EpochHistory epoch_history, Offset offset) const;

  Map finished_;
  Map unfinished_;
  int64_t finished_bytes_ = 0;
  // Upper bounds over the finished segments, which end searches early.
  int64_t max_span_ = 0;
  Offset max_end_{-1};
};

}  // namespace moldau::tiered
