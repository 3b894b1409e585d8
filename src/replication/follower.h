// Follower: one partition as a replica fetcher sees it: from where it fetches, and what an answer of the leader asks for.
// What lies in the log is decided where the log is (truncation_offset, restart_point below). Pure. Owner: the fetcher's lane.
//
//   state     on                                              next
//   fetching  records, or nothing new                         busy: append them, then tell on_log
//   fetching  the leader's log diverges                       busy: truncate, then tell on_log
//   fetching  OFFSET_OUT_OF_RANGE                             asking: the leader's end and start, then tell on_leader_range
//   fetching  OFFSET_MOVED_TO_TIERED_STORAGE                  the same, and where its local part begins
//   fetching  FENCED_LEADER_EPOCH of the current epoch        stopped: a newer leader is there, the metadata will tell
//   fetching  any other error                                 fetching, after the back-off
//   asking    the leader's end and start                      busy: begin anew in its range, then tell on_log
//   busy      the log is in line                              fetching from its end
//   busy      damaged records, a full disk                    fetching, after the back-off
//   busy      the log follows somebody else by now            stopped
//   any       a sync has ended                                the same: the next fetch acknowledges more
//   any       start (a new leader epoch)                      fetching
//   any       start, with a log that isn't durable yet        busy: flush, then tell on_log
//
// Invariants
//   F1  what was fetched from another place or in another leader epoch than the present ones changes nothing
//   F2  the log is cut only where it diverges from the leader's, or lies beyond its end; not to a high watermark (KIP-101), except
//       for NoTailAfterAbsence in assignment_continuity.h
//   F3  a fetch acknowledges only what is durable, as far as flush.messages demands it
//
// A log of message formats 0 and 1 has records but no leader epoch, so its fetches could not find a divergence. Its first
// fetch in each leader epoch claims epoch 0. The leader then reports where its own records before the first later epoch end.
#pragma once
#include <cstdint>
#include <optional>
#include <utility>

#include "base/error_code.h"
#include "base/ids.h"
#include "base/time.h"

namespace moldau {

struct EpochEnd {  // an epoch, and the offset behind its last record
  LeaderEpoch epoch;
  Offset end;
  bool operator==(const EpochEnd&) const = default;
};

// The end of a follower's log, as its fetches tell it.
struct LogPosition {
  Offset end;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the last record; -1: the log knows no epoch
  Offset start{0};
  bool durable = true;      // as far as flush.messages demands it
  Offset cleaned{-1};       // the log is compacted below it; -1: not reported
  Offset defended{-1};      // it has refused to truncate below it; -1: it has not
  bool is_syncing = false;  // it is not durable, and a sync is under way
  bool operator==(const LogPosition&) const = default;
};

class Follower {
 public:
  enum class State : uint8_t { kFetching, kBusy, kAsking, kStopped };
  enum class Step : uint8_t { kNone, kAppend, kTruncate, kAskRange, kRestart };

  Follower(LeaderEpoch epoch, LogPosition position)
      : epoch_(epoch),
        position_(position),
        synced_(position.durable ? position.end : Offset(0)),
        state_(position.durable ? State::kFetching : State::kBusy),
        probing_(position.last_epoch == kNoLeaderEpoch && position.end > position.start) {}

  State state() const { return state_; }
  LeaderEpoch epoch() const { return epoch_; }
  const LogPosition& position() const { return position_; }
  LeaderEpoch last_fetched_epoch() const { return probing_ ? LeaderEpoch(0) : position_.last_epoch; }
  bool ready(Instant now) const { return state_ == State::kFetching && now >= not_before_; }
  Instant not_before() const { return not_before_; }  // of a partition that is fetching

  // A new leader epoch. What is under way for the former one is void. With the same epoch nothing changes.
  void start(LeaderEpoch epoch, LogPosition position);

  // The records below `end` are durable. The report may come before on_log() of their append, but not after that of a later truncation.
  void on_synced(LeaderEpoch epoch, Offset end) {
    if (epoch == epoch_) synced_ = std::max(synced_, end);
  }
  // F3: where the acknowledged records end, if that is before the end of the log.
  std::optional<Offset> synced_end() const {
    return synced_ < position_.end ? std::optional(synced_) : std::nullopt;
  }
  bool awaits_sync() const { return position_.is_syncing && synced_end() && state_ != State::kStopped; }

  // The log start offset that the leader may be told has risen, between two appends.
  void set_log_start(Offset start) { position_.start = start; }

  struct Answer {
    LeaderEpoch asked_epoch;  // as the request had them
    Offset asked_offset;
    ErrorCode error = ErrorCode::kNone;
    bool diverging = false;
  };
  // A leader that doesn't know yet that it leads is asked again soon, and less and less often up to `backoff`.
  Step on_answer(const Answer& answer, Instant now, Duration backoff);
  // The whole request failed.
  void on_lost(Instant now, Duration backoff);
  // Both ends of the leader's log, asked for `asked_epoch`, or why there are none.
  Step on_leader_range(LeaderEpoch asked_epoch, ErrorCode error, Instant now, Duration backoff);
  // What was to be done with the log in `epoch` is done, and the log ends here; or the error. All but NOT_LEADER_OR_FOLLOWER
  // are tried again.
  void on_log(LeaderEpoch epoch, const LogPosition& position, ErrorCode error, Instant now, Duration backoff);

 private:
  void back_off(Instant now, Duration backoff) {
    state_ = State::kFetching;
    not_before_ = now + backoff;
  }

  LeaderEpoch epoch_;
  LogPosition position_;
  Offset synced_;
  State state_;
  bool probing_;             // the log has no leader epoch, and the leader has not yet checked its end
  bool truncating_ = false;  // the last response reported a divergence
  Instant not_before_ = Instant::min();
  int unknown_ = 0;  // answers one after the other that the leader doesn't know of this epoch
};

// Where to cut a log that ends at `log_end`, when the leader says that its log diverges and `leader` is the largest epoch
// that it has of those up to the follower's last; `own`: the largest epoch of this log that isn't later than leader.epoch,
// and its end (KIP-279). If this log has an earlier epoch there instead, the cut isn't the last one: the next fetch tells.
Offset truncation_offset(const EpochEnd& leader, const std::optional<EpochEnd>& own, Offset log_end);

struct LeaderRange {  // of the leader's log
  Offset start;
  Offset end;
};
// What makes a log that the leader's is out of reach of begin anew.
struct RestartPoint {
  enum class What : uint8_t { kKeep, kTruncate, kStartOver } what = What::kKeep;
  Offset at{0};  // the log's end afterwards
  bool operator==(const RestartPoint&) const = default;
};
RestartPoint restart_point(const LeaderRange& leader, Offset log_end);

// A follower's high watermark: what it knows as committed, within its own log.
Offset follower_high_watermark(Offset leaders, Offset log_start, Offset log_end);

}  // namespace moldau
