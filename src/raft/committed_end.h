// What a replica of the metadata log knows to be committed, and whether a leader's snapshot may replace that. Pure.
//
// Raft never elects a leader that lacks a committed record. But the only voter also leads after it has lost its disk, and it then
// uses the same epochs and offsets again for other records.
//
// Invariants
//   CommittedIsKept    only a snapshot that reaches as far, or that of `moldau quorum recover`, replaces committed records
//   CommittedMayLag    a restart may forget that records are committed, but never takes other records for committed
#pragma once
#include <algorithm>
#include <optional>

#include "base/ids.h"
#include "raft/fresh_voter.h"

namespace moldau {

struct CommittedEnd {
  OffsetAndEpoch end;  // the epoch is that of the last committed record
  // A leader has contradicted these records. From then on, offsets and epochs do not prove that a leader has them.
  bool disputed = false;
  bool operator==(const CommittedEnd&) const = default;
};

// `stored` may be older or newer than the log: a power loss or another release may have changed either.
// `epoch_end`: the log's largest epoch that is not above the stored one, and where it ends. `snapshot`: the newest.
inline CommittedEnd restore_committed_end(const CommittedEnd& stored,
                                          const std::optional<OffsetAndEpoch>& epoch_end,
                                          const OffsetAndEpoch& snapshot) {
  if (epoch_end && epoch_end->epoch == stored.end.epoch) {
    const Offset end = std::min(stored.end.offset, epoch_end->offset);
    if (end > snapshot.offset) return {{end, stored.end.epoch}, stored.disputed};
  }
  return {snapshot, stored.disputed && snapshot.offset > Offset(0) && snapshot.epoch <= stored.end.epoch &&
                        snapshot.offset <= stored.end.offset};
}

inline bool may_replace_committed(const CommittedEnd& committed, const OffsetAndEpoch& snapshot) {
  if (predates_recovery(committed.end.epoch, snapshot.epoch)) return true;
  return !committed.disputed && snapshot.offset >= committed.end.offset &&
         snapshot.epoch >= committed.end.epoch;
}

}  // namespace moldau
