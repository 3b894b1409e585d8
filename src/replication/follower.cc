#include "replication/follower.h"

#include <algorithm>

namespace moldau {
namespace {

// The first pause; the leader hears of its election within milliseconds of us.
constexpr Duration kUntilLeaderKnows = std::chrono::milliseconds(20);
constexpr int kMostDoublings = 20;

// What a broker answers that hasn't heard yet that it leads.
bool may_not_know_yet(ErrorCode error) {
  return error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kUnknownLeaderEpoch ||
         error == ErrorCode::kUnknownTopicId || error == ErrorCode::kUnknownTopicOrPartition;
}

}  // namespace

void Follower::start(LeaderEpoch epoch, LogPosition position) {
  if (epoch == epoch_ && state_ != State::kStopped) return;
  *this = Follower(epoch, position);
}

Follower::Step Follower::on_answer(const Answer& answer, Instant now, Duration backoff) {
  if (state_ != State::kFetching || answer.asked_epoch != epoch_ || answer.asked_offset != position_.end)
    return Step::kNone;  // F1
  if (answer.error == ErrorCode::kOffsetOutOfRange ||
      answer.error == ErrorCode::kOffsetMovedToTieredStorage ||
      (answer.error == ErrorCode::kNone && !answer.diverging))
    probing_ = false;
  switch (answer.error) {
    case ErrorCode::kNone:
      state_ = State::kBusy;
      unknown_ = 0;
      truncating_ = answer.diverging;
      return answer.diverging ? Step::kTruncate : Step::kAppend;
    case ErrorCode::kOffsetMovedToTieredStorage:
    case ErrorCode::kOffsetOutOfRange: state_ = State::kAsking; return Step::kAskRange;
    case ErrorCode::kFencedLeaderEpoch: state_ = State::kStopped; return Step::kNone;
    default:
      back_off(now, may_not_know_yet(answer.error) ? std::min(backoff, kUntilLeaderKnows * (1 << unknown_))
                                                   : backoff);
      unknown_ = std::min(unknown_ + 1, kMostDoublings);
      return Step::kNone;
  }
}

void Follower::on_lost(Instant now, Duration backoff) {
  if (state_ == State::kFetching) back_off(now, backoff);
}

Follower::Step Follower::on_leader_range(LeaderEpoch asked_epoch, ErrorCode error, Instant now,
                                         Duration backoff) {
  if (state_ != State::kAsking || asked_epoch != epoch_) return Step::kNone;
  if (error == ErrorCode::kNone) {
    state_ = State::kBusy;
    return Step::kRestart;
  }
  if (error == ErrorCode::kFencedLeaderEpoch)
    state_ = State::kStopped;
  else
    back_off(now, backoff);
  return Step::kNone;
}

void Follower::on_log(LeaderEpoch epoch, const LogPosition& position, ErrorCode error, Instant now,
                      Duration backoff) {
  if (state_ != State::kBusy || epoch != epoch_) return;
  switch (error) {
    case ErrorCode::kNone:
      state_ = State::kFetching;
      position_ = position;
      synced_ = position.durable ? position.end : std::min(synced_, position.end);
      probing_ = probing_ && !std::exchange(truncating_, false);
      return;
    case ErrorCode::kNotLeaderOrFollower: state_ = State::kStopped; return;
    // Records that were damaged on the way may come whole next time, and a full disk may be cleaned up.
    default: back_off(now, backoff); return;
  }
}

Offset truncation_offset(const EpochEnd& leader, const std::optional<EpochEnd>& own, Offset log_end) {
  if (!own) return std::min(leader.end, log_end);  // no epoch of this log is as early
  if (own->epoch != leader.epoch) return std::min(own->end, log_end);
  return std::min({own->end, leader.end, log_end});
}

// A leader that was elected uncleanly may end before this log does: what it lacks was never committed, or is lost. One that
// has let go of everything that this log has is followed from where it starts. Otherwise the range has changed since the
// fetch, and the next one finds its place.
RestartPoint restart_point(const LeaderRange& leader, Offset log_end) {
  if (leader.end < log_end) return {RestartPoint::What::kTruncate, leader.end};
  if (leader.start > log_end) return {RestartPoint::What::kStartOver, leader.start};
  return {RestartPoint::What::kKeep, log_end};
}

Offset follower_high_watermark(Offset leaders, Offset log_start, Offset log_end) {
  return std::max(log_start, std::min(leaders, log_end));
}

}  // namespace moldau
