// RemoteView: the remote part of one replica's log, by offset. It chooses among overlapping segments, and avoids damaged ones.
// It lives for one task of the tier lane.
#pragma once
#include "tiered/read/disputed_segments.h"
#include "tiered/read/open_segments.h"
#include "tiered/segment_table.h"

namespace moldau::tiered {

std::vector<EpochEntry> epoch_history_of(const ports::EpochStarts& epochs);

class RemoteView {
 public:
  template <class T>
  using Lookup = OpenSegments::Lookup<T>;

  RemoteView(OpenSegments& segments, DisputedSegments& disputes, ReadReport& report, NamedPartition partition,
             SegmentTable table, const ports::RemoteRange& range)
      : segments_(segments),
        disputes_(disputes),
        report_(report),
        partition_(std::move(partition)),
        table_(std::move(table)),
        epoch_history_(epoch_history_of(range.epochs)),
        start_(range.log_start),
        end_(range.local_start) {}

  struct Place : OpenSegments::FoundBlock {
    Offset from;
    Offset below;                                 // from here on the segment is not a part of the range
    std::optional<TimeMark> mark = std::nullopt;  // made the search skip to `from`
  };
  // The block to read next from `offset` on; without one if the range has no more records. With a timestamp, it skips what is older.
  Lookup<Place> locate(Offset offset, std::optional<WallMs> timestamp = std::nullopt,
                       bool use_time_index = true);
  // Adds the aborted transactions that overlap the records.
  Lookup<void> add_aborted(Offset from, ports::RemoteRecords& records);
  // Of the segments that lie wholly within the range.
  WallMs max_timestamp() const;
  void read_ahead(const Place& place, Offset read_end);
  // Makes the next reads go to the store, except for segments that are being downloaded now.
  void forget_downloads();

  void stop_at_skipped() { stops_at_skipped_ = true; }
  bool met_hole() const { return met_hole_; }
  // After locate() has met damage: the next offset that may be readable.
  Offset damage_end() const { return damage_end_; }

 private:
  Offset end_in_range(const RemoteSegment& segment, Offset from) const;
  Lookup<void> locate_in(const RemoteSegment& segment, std::optional<WallMs> timestamp, bool use_time_index,
                         Place& place);
  Lookup<bool> add_aborted_in(const RemoteSegment& segment, Offset from, Offset below, bool wants_snapshot,
                              ports::RemoteRecords& records);
  Lookup<void> abort_open_transactions(const RemoteSegment& segment, ports::RemoteRecords& records);
  Offset next_segment_start(Offset offset) const;
  // The first result, among the segments that have `offset`, that is no damage.
  Lookup<void> try_segments(Offset offset, const std::function<Lookup<void>(const RemoteSegment&)>& attempt);

  OpenSegments& segments_;
  DisputedSegments& disputes_;
  ReadReport& report_;
  NamedPartition partition_;
  SegmentTable table_;
  std::vector<EpochEntry> epoch_history_;
  Offset start_, end_, damage_end_;
  bool met_hole_ = false, stops_at_skipped_ = false;
};

// The segments that have `offset` in this epoch history, the preferred one first.
std::vector<const RemoteSegment*> segments_at(const SegmentTable& table, EpochHistory epoch_history,
                                              Offset offset);

}  // namespace moldau::tiered
