// DisputedSegments: tells a segment that ends inside a gap from compaction from a discarded one.
//
// Replicas may give different leader epochs to the offsets of such a gap, so the segment seems to diverge from some of their logs.
// The next segment that shares an epoch with the log is the witness: its indexes have all earlier epochs of its uploader, and two
// logs with a common epoch are one log below it. Owner: the tier lane.
#pragma once
#include <set>

#include "tiered/catalog/catalog.h"
#include "tiered/read/segment_objects.h"

namespace moldau::tiered {

class DisputedSegments {
 public:
  DisputedSegments(Catalog& catalog, SegmentObjects& objects) : catalog_(catalog), objects_(objects) {}

  // Examines the first offset from `from` on that no segment has in this epoch history. The result is a change of the catalog.
  void examine(const NamedPartition& partition, EpochHistory epoch_history, Offset from);
  void forget(const Uuid& segment) { examined_.erase(segment); }

 private:
  // False if the witness's epochs confirm no segment.
  bool settle(const NamedSegment& witness, EpochHistory uploaders, Offset from, LeaderEpoch common);

  Catalog& catalog_;
  SegmentObjects& objects_;
  std::set<Uuid> examined_;  // the witnesses that are being downloaded, or that confirm nothing
};

}  // namespace moldau::tiered
