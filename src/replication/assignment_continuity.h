// AssignmentContinuity: whether a replica's log may stem from an earlier assignment. A broker that is down or cut off can miss
// that its replica was removed and added again, and compaction does not wait for it in between. Pure.
//
// Invariants
//   NoTailAfterAbsence  such a log is truncated to its high watermark before its first fetch: compaction may have removed the
//                       batches that show where it diverges
//   NoGapAfterAbsence   such a log continues only without gaps until it is in sync: a gap may hide a tombstone or a marker.
//                       The same holds for a log that a start could not prove to be current, such as one on a disk that returns,
//                       and for one from before a rollback of the metadata, which may have undone its removal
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

  // For each state of the partition that the broker applies. It may skip states.
  void observe(const Standing& now) {
    // The removal raises the leader epoch, and the return is a second change.
    const bool may_have_returned =
        now.leader_epoch > last_.leader_epoch && now.partition_epoch.value - last_.partition_epoch.value > 1;
    in_doubt_ =
        !now.member && (in_doubt_ || (may_have_returned && (now.adding || (last_.adding && !last_.member))));
    has_unchecked_tail_ = in_doubt_ && (has_unchecked_tail_ || may_have_returned);
    if (history_number(now.leader_epoch) > history_number(last_.leader_epoch)) was_empty_ = false;
    last_ = now;
  }
  void on_empty_log() { in_doubt_ = false, was_empty_ = true; }
  // No offset was committed without a clean member, so compaction has not passed its end. That standing may rest on the
  // claim of an old copy, so it counts only while the leader's high watermark agrees.
  bool may_be_outdated() const { return !was_empty_ && !(last_.clean_member && has_committed_); }
  // The recovery of the metadata raises each leader epoch by kEpochsPerHistory.
  bool predates_rollback(LeaderEpoch last_of_log) const {
    return history_number(last_.leader_epoch) > history_number(last_of_log);
  }
  struct Response {
    LeaderEpoch epoch;  // of the leader
    Offset high_watermark;
    OffsetAndEpoch own_end;
    OffsetAndEpoch first_batch;  // its base offset; kNoLeaderEpoch if there is none
  };
  void on_response(const Response& response) {
    has_committed_ = response.own_end.offset >= response.high_watermark;
    if (watched_from_.epoch != response.epoch && response.high_watermark >= Offset(0))
      watched_from_ = {response.high_watermark, response.epoch};
  }
  // WatchedGapsAreSafe. A leader's high watermark may be below what was compacted in earlier epochs.
  bool has_watched(const Response& response) const {
    const Offset from = response.own_end.offset;
    if (watched_from_.epoch != response.epoch || from < watched_from_.offset) return false;
    return response.own_end.epoch == response.epoch ||
           response.first_batch == OffsetAndEpoch{from, response.epoch};
  }
  bool is_being_added() const { return last_.adding && !last_.member; }
  bool in_doubt() const { return in_doubt_; }
  bool has_unchecked_tail() const { return has_unchecked_tail_; }
  bool take_unchecked_tail() { return std::exchange(has_unchecked_tail_, false); }

 private:
  Standing last_;
  OffsetAndEpoch watched_from_{Offset(0), kNoLeaderEpoch};  // the first high watermark of that leader
  bool in_doubt_ = false;
  bool was_empty_ = false;
  bool has_committed_ = false;  // by the last response; unknown before the first
  bool has_unchecked_tail_ = false;
};

}  // namespace moldau
