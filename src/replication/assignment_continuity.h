// AssignmentContinuity: whether a follower may continue its log across a gap in the fetched offsets. Compaction waits only for the
// replicas of the moment, so for a replica that was absent, a gap may hide a tombstone or a marker that it has never seen. Pure.
//
// Invariants
//   NoGapAfterAbsence   a log that is not complete, or is from before a rollback of the metadata, continues only without gaps
//   NoTailAfterAbsence  a replica that may have been removed and added again truncates to its high watermark before its first
//                       fetch: compaction may have removed the batches that show where it diverges
//   WatchedGapsAreSafe  compaction waits for a replica from its first fetch in a leader epoch. So a gap in what that leader has
//                       appended and committed since hides nothing. Mirrors append gaps, and the leader may already count this
//                       replica as in sync, so it must not start over for them
#pragma once
#include <utility>

#include "base/history_number.h"
#include "base/ids.h"

namespace moldau {

class AssignmentContinuity {
 public:
  struct Standing {
    LeaderEpoch leader_epoch{0};
    PartitionEpoch partition_epoch{0};
    bool adding = false;        // by a reassignment
    bool member = false;        // it has been in sync since it was added
    bool clean_member = false;  // in the ISR or the ELR
  };
  // For each state of the partition that the broker applies. True if the states that it has skipped may have removed the replica
  // and added it again: the removal raises the leader epoch, and the return is a second change.
  bool observe(const Standing& now) {
    const bool may_have_returned = now.leader_epoch > last_.leader_epoch &&
                                   now.partition_epoch.value - last_.partition_epoch.value > 1 &&
                                   !now.member && (now.adding || is_being_added());
    has_unchecked_tail_ = !now.member && (has_unchecked_tail_ || may_have_returned);
    if (may_have_returned || history_number(now.leader_epoch) > history_number(last_.leader_epoch))
      began_empty_ = false;
    last_ = now;
    return may_have_returned;
  }
  bool is_being_added() const { return last_.adding && !last_.member; }
  bool has_unchecked_tail() const { return has_unchecked_tail_; }
  bool take_unchecked_tail() { return std::exchange(has_unchecked_tail_, false); }

  struct Fetch {
    OffsetAndEpoch leader;  // its high watermark and its epoch
    OffsetAndEpoch own_end;
    OffsetAndEpoch first_batch;  // its base offset; kNoLeaderEpoch if there is none
    bool is_empty = false;       // this replica's log
    bool is_complete = false;    // its status
    bool is_compacted = true;
    bool leader_waits = true;  // false: the leader compacts without regard to its followers, as Kafka does
  };
  // For each response.
  bool may_cross_gap(const Fetch& fetch) {
    began_empty_ = began_empty_ || fetch.is_empty;
    if (watched_from_.epoch != fetch.leader.epoch && fetch.leader.offset >= Offset(0))
      watched_from_ = fetch.leader;
    // The recovery of the metadata raises each leader epoch by kEpochsPerHistory.
    const bool predates_rollback = fetch.is_compacted && fetch.own_end.epoch != kNoLeaderEpoch &&
                                   history_number(last_.leader_epoch) > history_number(fetch.own_end.epoch);
    // Nothing was committed, and so compacted, without a replica of the ISR or ELR. An old copy of such a replica lacks committed records.
    const bool was_never_absent = last_.clean_member && fetch.own_end.offset >= fetch.leader.offset;
    return (fetch.is_complete && !predates_rollback) || began_empty_ || was_never_absent ||
           (fetch.leader_waits && has_watched(fetch));
  }

 private:
  // WatchedGapsAreSafe. A leader's high watermark may be below what was compacted in earlier epochs.
  bool has_watched(const Fetch& fetch) const {
    const Offset from = fetch.own_end.offset;
    if (watched_from_.epoch != fetch.leader.epoch || from < watched_from_.offset) return false;
    return fetch.own_end.epoch == fetch.leader.epoch ||
           fetch.first_batch == OffsetAndEpoch{from, fetch.leader.epoch};
  }

  Standing last_;
  OffsetAndEpoch watched_from_{Offset(0), kNoLeaderEpoch};  // the first high watermark of that leader
  bool began_empty_ = false;  // all that the log has was fetched since the replica's last absence
  bool has_unchecked_tail_ = false;
};

}  // namespace moldau
